package reads

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"consilium/internal/base/workdir"
)

// Data are what one launch finds at Spec.Path.
type Data struct {
	Table  []byte // from Spec.Render
	Folder string
	View   *View // if set, is staged in place of Folder's own contents

	InPlace bool      // Folder lies in an archive, and is the path at which the sandbox sees it
	Changes ChangeLog // of the files of Folder, where a program gets links to them
}

const (
	// stagePrefix is hidden, which keeps the data out of backups.
	stagePrefix = "." + workdir.TempPrefix

	nestedFolder = "working-folder" // a stage has one level of these for each leading ..
	aboveFolder  = "above"          // keeps what a program has written above its working folder

	maxCopiedBytes = 256 << 20 // of a folder; its further files are linked
)

// ownPrefix begins the names of the stages of this process.
var ownPrefix = stagePrefix + rand.Text()[:8] + "-"

// Stage is the tree of folders in which one launch of a program runs. The caller unpacks the program into Dir, calls Fill or Receive,
// and calls Close when the program has ended.
type Stage struct {
	Dir string // in which the program starts

	spec   *Spec
	parent *os.Root // confines all writes, since a program in a container can plant links
	top    string   // relative to parent, like dir
	dir    string

	copyBudget int64
	given      map[string]fs.FileInfo // the files that the program has not written
	originals  originals
}

// NewStage makes a stage below a folder.
func (s *Spec) NewStage(parent string) (*Stage, error) {
	if err := os.MkdirAll(parent, 0o700); err != nil {
		return nil, err
	}
	top, err := os.MkdirTemp(parent, ownPrefix)
	if err != nil {
		return nil, err
	}

	depth := 0
	for _, name := range s.paths() {
		above, _ := splitPath(name)
		depth = max(depth, above)
	}
	st := &Stage{spec: s, top: filepath.Base(top), copyBudget: maxCopiedBytes}
	st.dir = st.top + strings.Repeat("/"+nestedFolder, depth)
	st.Dir = filepath.Join(parent, st.dir)
	if st.parent, err = os.OpenRoot(parent); err != nil {
		return nil, errors.Join(err, os.Remove(top))
	}

	for _, name := range append([]string{"."}, s.Folders...) {
		if err := st.parent.MkdirAll(path.Join(st.dir, name), 0o700); err != nil {
			return nil, errors.Join(err, st.Close())
		}
	}
	return st, nil
}

// trialMark precedes the number that a trial's working folder has in common with its temporary one.
const trialMark = "-trial-"

// NewTrialFolder makes a working folder below parent for a launch whose TMPDIR is temp, which has workdir.TempPrefix. RemoveStages finds
// both after a crash. TMPDIR itself cannot lie in the home, where the paths of Python's sockets would be too long.
func NewTrialFolder(parent, temp string) (string, error) {
	folder := filepath.Join(parent, strings.TrimSuffix(ownPrefix, "-")+trialMark+strings.TrimPrefix(filepath.Base(temp), workdir.TempPrefix))
	return folder, os.Mkdir(folder, 0o700)
}

// RemoveStages removes the stages and the trials' folders that a crashed process has left below a folder.
func RemoveStages(parent string) (err error) {
	found, _ := os.ReadDir(parent) // it need not exist
	for _, d := range found {
		switch child := filepath.Join(parent, d.Name()); {
		case strings.HasPrefix(d.Name(), ownPrefix):
		case strings.HasPrefix(d.Name(), stagePrefix):
			if _, number, isTrial := strings.Cut(d.Name(), trialMark); isTrial {
				err = errors.Join(err, withoutName(os.RemoveAll(filepath.Join(os.TempDir(), workdir.TempPrefix+number))))
			}
			err = errors.Join(err, withoutName(os.RemoveAll(child)))
		case strings.HasPrefix(d.Name(), ".") && d.IsDir(): // the folder of a trial of release 0.15.0
			err = errors.Join(err, RemoveStages(child))
		}
	}
	return err
}

// Fill puts the data in place. A folder's subfolders are always the stage's own, so a new file never lands in the hospital's.
func (st *Stage) Fill(data Data) error {
	if st.spec.IsTable() {
		return st.seal(st.create(".", bytes.NewReader(data.Table)))
	}

	st.originals.log = data.Changes
	st.originals.folder = data.Folder
	st.originals.top, _ = os.Stat(data.Folder) // entries reports an error
	entries, err := data.entries()
	if err != nil {
		return err
	}
	for _, e := range entries {
		if err = st.add(e); err != nil {
			break
		}
	}
	return st.seal(err)
}

func (d Data) entries() ([]entry, error) {
	if d.View != nil {
		return d.View.entries, nil
	}
	if d.Folder == "" {
		return nil, nil
	}
	return list(d.Folder)
}

// target returns the path of one of the data's entries, relative to the stage's parent.
func (st *Stage) target(name string) string { return path.Join(st.dir, st.spec.Path, name) }

func (st *Stage) add(e entry) error {
	if e.IsDir() {
		return st.parent.MkdirAll(st.target(e.name), 0o700)
	}
	if e.Size() > st.copyBudget {
		return st.link(e)
	}

	st.copyBudget -= e.Size()
	st.originals.copied = append(st.originals.copied, e)
	file, err := os.Open(e.original)
	if err != nil {
		return err
	}
	defer file.Close()
	return st.create(e.name, file)
}

func (st *Stage) link(e entry) error {
	if err := st.parent.MkdirAll(path.Dir(st.target(e.name)), 0o700); err != nil {
		return err
	}
	if err := st.parent.Symlink(e.original, st.target(e.name)); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	st.originals.linked = append(st.originals.linked, e)
	return nil
}

// create writes one file of the data. A folder's file does not replace one of the program, which is what the approvers have read.
func (st *Stage) create(name string, content io.Reader) error {
	if err := st.parent.MkdirAll(path.Dir(st.target(name)), 0o700); err != nil {
		return err
	}
	file, err := st.parent.OpenFile(st.target(name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) && st.spec.IsFolder() {
		return nil
	}
	if err != nil {
		return err
	}

	_, err = io.Copy(file, content)
	return errors.Join(err, file.Close())
}

// seal notes which files the program is given, unless putting the data in place has failed.
func (st *Stage) seal(failure error) error {
	given := map[string]fs.FileInfo{}
	if failure == nil {
		failure = st.walk(func(name string, info fs.FileInfo) error {
			given[name] = info
			return nil
		})
	}
	if failure != nil {
		return fmt.Errorf("put the hospital's data at %s: %w", st.spec.Path, withoutName(failure))
	}

	st.given = given
	return nil
}

// walk visits the stage's regular files, and follows no link.
func (st *Stage) walk(visit func(name string, info fs.FileInfo) error) error {
	return filepath.WalkDir(filepath.Join(st.parent.Name(), st.top), func(file string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && d.Name() == "__pycache__":
			return fs.SkipDir
		case !d.Type().IsRegular():
			return nil
		}

		info, err := d.Info()
		if err != nil {
			return err
		}
		name, _ := filepath.Rel(st.parent.Name(), file) // it lies below
		return visit(name, info)
	})
}

func isUnchanged(before, after fs.FileInfo) bool {
	return before != nil && before.Size() == after.Size() && before.ModTime().Equal(after.ModTime())
}

// Close moves the files that the program has created or changed into the stage's parent, and removes the rest. st may be nil.
func (st *Stage) Close() error {
	if st == nil {
		return nil
	}
	defer st.parent.Close()

	var err error
	if st.given != nil {
		err = st.walk(st.keep)
	}
	return withoutName(errors.Join(err, st.parent.RemoveAll(st.top)))
}

func (st *Stage) keep(name string, info fs.FileInfo) error {
	if isUnchanged(st.given[name], info) || name == st.target(".") { // the table has patients, even if the program has rewritten it
		return nil
	}

	kept, isInside := strings.CutPrefix(name, st.dir+"/")
	if !isInside {
		kept = aboveFolder + strings.TrimPrefix(name, st.top)
	}
	if err := st.parent.MkdirAll(path.Dir(kept), 0o700); err != nil {
		return err
	}
	return st.parent.Rename(name, kept)
}
