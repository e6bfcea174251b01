package workdir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// Folder is a clone of a [Source].
type Folder struct {
	Path string // in which the program starts

	source *Source
	mirror string // stands for the root of the file system, so that Path is source.root below it
	temp   string
	given  map[string]fs.FileInfo // the files that the program has not written itself

	substituted []string // the paths below mirror that Substitute has written

	scripts *Folder // the clone of source.scripts, if there is one
}

// besideScript, within SavedFolder, has the files that were written in the folder of a script that lies elsewhere.
const besideScript = "beside-script"

const envCommand = "/usr/bin/env"

// Clone makes a new working folder and a temporary folder somewhere below parent, which the caller removes in the end.
func (s *Source) Clone(parent string) (*Folder, error) {
	top, err := os.MkdirTemp(parent, "")
	if err == nil {
		top, err = filepath.Abs(top)
	}
	if err != nil {
		return nil, err
	}

	f := &Folder{source: s, mirror: filepath.Join(top, "root"), temp: filepath.Join(top, "tmp"), given: map[string]fs.FileInfo{}}
	f.Path = filepath.Join(f.mirror, s.root)
	if err := f.fill(); err != nil {
		return nil, fmt.Errorf("make a working folder for the program: %w", err)
	}
	if s.scripts != nil {
		if f.scripts, err = s.scripts.Clone(parent); err != nil {
			return nil, err
		}
	}
	return f, f.copyNeighbours(s.near)
}

func (f *Folder) fill() error {
	if err := errors.Join(os.Mkdir(f.temp, 0o700), os.MkdirAll(f.Path, 0o700), f.linkSurroundings()); err != nil {
		return err
	}

	for _, e := range f.source.entries {
		original := filepath.Join(f.source.root, e.name)
		var err error
		switch {
		case e.linked:
			err = os.Symlink(original, filepath.Join(f.Path, e.name))
		case e.info.IsDir():
			err = os.Mkdir(filepath.Join(f.Path, e.name), 0o700)
		default:
			err = f.give(e.name, original)
		}

		// The program could not have read a file that is gone or forbidden either.
		if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) {
			return err
		}
	}
	return nil
}

// linkSurroundings fills the folders above the clone with links, so that a path such as ../data leads where it does from the source.
func (f *Folder) linkSurroundings() error {
	for original, clone := f.source.root, f.Path; original != filepath.Dir(original); {
		original, clone = filepath.Dir(original), filepath.Dir(clone)
		if err := linkEntries(original, clone); err != nil {
			return err
		}
	}
	return nil
}

// linkEntries gives a folder a link to each entry of the original that it lacks. If the original cannot be listed, it adds none.
func linkEntries(original, folder string) error {
	entries, _ := os.ReadDir(original)
	for _, e := range entries {
		err := os.Symlink(filepath.Join(original, e.Name()), filepath.Join(folder, e.Name()))
		if err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	return nil
}

// give copies a file into the folder.
func (f *Folder) give(name, original string) error {
	if err := copyInto(f.Path, name, original); err != nil {
		return err
	}

	info, err := os.Stat(filepath.Join(f.Path, name))
	f.given[name] = info
	return err
}

// Command returns the command that runs a program with the folder's own TMPDIR. It must be started in Path. A command that does not
// exist is returned as it is, so that the error of starting it names it.
func (f *Folder) Command(command []string) []string {
	if len(command) > 2 && command[0] == envCommand && strings.HasPrefix(command[1], "TMPDIR=") { // that of another clone would win
		command = command[2:]
	}
	if len(command) == 0 || strings.Contains(command[0], "=") { // env would take it for a variable
		return command
	}
	program := command[0]
	if strings.Contains(program, "/") && !filepath.IsAbs(program) {
		program = filepath.Join(f.Path, program)
	}
	if _, err := exec.LookPath(program); err != nil {
		return command
	}

	wrapped := []string{envCommand, "TMPDIR=" + f.temp}
	for _, word := range command {
		wrapped = append(wrapped, f.redirect(word))
	}
	return wrapped
}

// redirect returns the path of the clone's copy of a script, and any other word of a command unchanged.
func (f *Folder) redirect(word string) string {
	script := f.source.scriptPath(word)
	if name, isInside := f.source.nameOf(script); isInside {
		if filepath.IsAbs(word) {
			return "./" + name
		}
		return word
	}

	if f.scripts != nil {
		if name, isInside := f.scripts.source.nameOf(script); isInside {
			return filepath.Join(f.scripts.Path, name)
		}
	}
	return word
}

// Save replaces the folder SavedFolder in parent by the files that the program has created or changed. It makes no folder if there
// are none.
func (f *Folder) Save(parent string) error {
	target := filepath.Join(parent, SavedFolder)
	if err := os.RemoveAll(target); err != nil {
		return err
	}

	err := errors.Join(f.saveInto(target), f.saveNeighbours(f.source.near, filepath.Join(target, besideTable)))
	if err != nil || f.scripts == nil {
		return err
	}
	return f.scripts.saveInto(filepath.Join(target, besideScript))
}

func (f *Folder) saveInto(target string) error {
	return walkFiles(f.Path, func(name string, info fs.FileInfo) error {
		if given := f.given[name]; given != nil && isUnchanged(given, info) {
			return nil
		}
		if slices.Contains(f.substituted, filepath.Join(f.Path, name)) { // it has patients, even if the program has rewritten it
			return nil
		}
		if err := os.MkdirAll(target, 0o700); err != nil {
			return err
		}
		return copyInto(target, name, filepath.Join(f.Path, name))
	})
}

// Restore adds the files that Save has put into parent. It leaves out code, because results may come from somebody else, and a module
// among them would be imported in place of the user's own.
func (f *Folder) Restore(parent string) error {
	saved := filepath.Join(parent, SavedFolder)
	return walkFiles(saved, func(name string, info fs.FileInfo) error {
		original := filepath.Join(saved, name)
		into := f
		name, isBeside := strings.CutPrefix(name, besideScript+string(filepath.Separator))
		if isBeside && f.scripts != nil {
			into = f.scripts
		}

		replaced, err := os.Stat(filepath.Join(into.Path, name))
		if hasExtension(name, codeExtensions) || isExecutable(info) || err == nil && isExecutable(replaced) {
			return nil
		}
		return into.give(name, original)
	})
}

// HasSaved reports whether Save has put files into parent.
func HasSaved(parent string) bool { return contains(parent, SavedFolder) }

// walkFiles visits the regular files below a folder by their relative names. It follows no links.
func walkFiles(folder string, visit func(name string, info fs.FileInfo) error) error {
	return filepath.WalkDir(folder, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && isDerived(d.Name()):
			return fs.SkipDir
		case !d.Type().IsRegular():
			return nil
		}

		info, err := d.Info()
		if err != nil {
			return err
		}
		return visit(strings.TrimPrefix(path, folder+string(filepath.Separator)), info)
	})
}

// copyInto copies a file with its mode and time to a name below a folder. It never writes through a link that leaves the folder.
func copyInto(folder, name, original string) error {
	from, err := os.Open(original)
	if err != nil {
		return err
	}
	defer from.Close()
	info, err := from.Stat()
	if err != nil {
		return err
	}

	root, err := os.OpenRoot(folder)
	if err != nil {
		return err
	}
	defer root.Close()
	if err := errors.Join(root.MkdirAll(filepath.Dir(name), 0o700), root.RemoveAll(name)); err != nil {
		return err
	}

	// A process that is forked meanwhile would inherit the open file, and executing it would then fail with ETXTBSY.
	if isExecutable(info) {
		syscall.ForkLock.RLock()
		defer syscall.ForkLock.RUnlock()
	}
	to, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, info.Mode().Perm())
	if err != nil {
		return err
	}
	_, err = io.Copy(to, from)
	return errors.Join(err, to.Close(), root.Chtimes(name, info.ModTime(), info.ModTime()))
}
