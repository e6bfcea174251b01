package workdir

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/internal/base/words"
)

// These limits keep a clone cheap. Whatever exceeds them is reached through a symbolic link.
const (
	maxEntries     = 10_000
	maxCopiedFile  = 4 << 20
	maxCopiedBytes = 16 << 20 // of all files other than code
)

// Source is a list of a folder's contents, from which clones are made.
type Source struct {
	root    string  // absolute, and without symbolic links
	entries []entry // a folder comes before its contents

	scripts *Source        // the folder of the program's script, if that lies outside root
	near    *neighbourhood // nil without AddNeighbours
}

type entry struct {
	name   string // relative to the root
	info   fs.FileInfo
	linked bool // a clone has a link to it, instead of a copy
}

// Scan lists the folder in which a command starts. If the command names a script elsewhere, it lists that script's folder too, since
// programs often keep a cache beside their code.
func Scan(folder string, command ...string) (*Source, error) {
	s, err := scanFolder(folder)
	if err != nil {
		return nil, err
	}

	for _, word := range slices.Backward(command) { // a launcher comes before the program
		if script := s.scriptPath(word); script != "" {
			if _, isInside := s.nameOf(script); !isInside {
				s.scripts, _ = scanFolder(filepath.Dir(script)) // a folder that cannot be listed stays shared
			}
			break
		}
	}
	return s, nil
}

// scanFolder goes breadth first, so that the limits are spent on what is nearest to the program.
func scanFolder(folder string) (*Source, error) {
	root, err := durable.Resolve(folder)
	if err != nil {
		return nil, err
	}
	top, err := os.ReadDir(root)
	if err != nil {
		return nil, err
	}

	s := &Source{root: root}
	s.add(".", top)
	var copied int64
	for i := 0; i < len(s.entries); i++ {
		switch e := s.entries[i]; {
		case e.info.IsDir():
			s.descend(i)
		case !e.info.Mode().IsRegular() || e.info.Size() > maxCopiedFile:
		case hasExtension(e.name, codeExtensions): // through a link, a script would find its way back to the shared folder
			s.entries[i].linked = false
		case copied+e.info.Size() <= maxCopiedBytes:
			s.entries[i].linked = false
			copied += e.info.Size()
		}
	}
	return s, nil
}

func (s *Source) add(folder string, children []fs.DirEntry) {
	for _, child := range children {
		if info, err := child.Info(); err == nil && !isDerived(child.Name()) {
			s.entries = append(s.entries, entry{name: filepath.Join(folder, child.Name()), info: info, linked: true})
		}
	}
}

// descend adds the contents of the i-th entry, unless that folder is to stay a link. An empty folder costs nothing, and is likely
// to be meant for a cache.
func (s *Source) descend(i int) {
	path := filepath.Join(s.root, s.entries[i].name)
	if isEnvironment(path) {
		return
	}

	children, err := os.ReadDir(path)
	if err == nil && (len(children) == 0 || len(s.entries)+len(children) <= maxEntries) {
		s.entries[i].linked = false
		s.add(s.entries[i].name, children)
	}
}

// Watch returns a function that warns of changes, since the call of Watch, to the files and folders that all clones share. Of a shared
// folder it notices only that an entry was added or removed at the top.
func (s *Source) Watch() (warnings func() []string) {
	before := s.shared()
	if s.scripts != nil {
		maps.Copy(before, s.scripts.shared())
	}

	changedNeighbours := s.watchNeighbours()
	return func() []string {
		changed := changedNeighbours()
		for path, info := range before {
			if now, err := os.Stat(path); err == nil && !isUnchanged(info, now) {
				name, _ := s.nameOf(path)
				changed = append(changed, name)
			}
		}
		if changed == nil {
			return nil
		}
		return []string{fmt.Sprintf("All hospitals share %s, which changed during the training. If the program writes there, one "+
			"hospital may have trained on another's patients: let it write to a new file or folder below its own instead.",
			words.Printable(slices.Min(changed)))}
	}
}

// shared returns the present state of the linked entries, by their absolute paths.
func (s *Source) shared() map[string]fs.FileInfo {
	found := map[string]fs.FileInfo{}
	for _, e := range s.entries {
		path := filepath.Join(s.root, e.name)
		if !e.linked || isEnvironment(path) {
			continue
		}
		if info, err := os.Stat(path); err == nil && !isOwnOutput(info) {
			found[path] = info
		}
	}
	return found
}

// isOwnOutput reports whether this process's output is redirected to a file.
func isOwnOutput(info fs.FileInfo) bool {
	return slices.ContainsFunc([]*os.File{os.Stdout, os.Stderr}, func(f *os.File) bool {
		output, err := f.Stat()
		return err == nil && os.SameFile(info, output)
	})
}

// scriptPath returns the absolute path of the script that a word of a command names, or "". Links to folders are resolved.
func (s *Source) scriptPath(word string) string {
	if !filepath.IsAbs(word) {
		word = filepath.Join(s.root, word)
	}
	folder, err := durable.Resolve(filepath.Dir(word))
	if err != nil || !hasExtension(word, codeExtensions) || !contains(folder, filepath.Base(word)) {
		return ""
	}
	return filepath.Join(folder, filepath.Base(word))
}

// nameOf returns an absolute path relative to the root, and whether it lies below it.
func (s *Source) nameOf(path string) (name string, isInside bool) {
	name, err := filepath.Rel(s.root, path)
	return name, err == nil && filepath.IsLocal(name)
}
