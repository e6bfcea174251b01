package reads

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"consilium/internal/base/account"
	"consilium/internal/base/durable"
)

// grantFile, in a study's folder of the home, has the path of the folder that the hospital has named for that study.
const grantFile = "data-folder"

// Grant records the folder that a study may read. dir is the study's folder in the home, and so depends on its hash.
func Grant(dir, folder string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(dir, grantFile), []byte(folder), 0o600)
}

// Granted returns what Grant has recorded, or "".
func Granted(dir string) (string, error) {
	folder, err := durable.ReadFile(filepath.Join(dir, grantFile))
	return string(folder), err
}

// CheckFolder refuses a folder that the node of a home cannot, or must not, hand to a program. command is the home's setting program.
func CheckFolder(folder, home string, command []string) error {
	if !filepath.IsAbs(folder) {
		return fmt.Errorf("%q is not a full path: name the folder from the top, as in /srv/studies/ecg", folder)
	}
	resolved, err := resolve(folder)
	if err != nil {
		return unreadable(folder, err)
	}
	if home, err = resolve(home); err != nil {
		return err
	}
	if account.Within(resolved, home) || account.Within(home, resolved) {
		return fmt.Errorf("%s overlaps the node's home, which has its keys and other studies: name a folder with only this study's data", folder)
	}

	if _, err := list(folder); err != nil {
		return err
	}
	return CheckHidden(command, resolved)
}

// Locate returns the part of a rehearsal's folder that belongs at a path. That folder may be laid out like the author's project, as
// ward/data is for ../data, or like a part of it, as ward/train is for data/train, or have the data at its top.
func Locate(folder, at string) string {
	folder, _ = filepath.Abs(folder) // without a working directory, reading it fails
	for _, rest := splitPath(at); rest != ""; _, rest, _ = strings.Cut(rest, "/") {
		if inner := filepath.Join(folder, rest); IsDir(inner) {
			return inner
		}
	}
	return folder
}

// FolderPath returns the path at which a folder has to appear for a program that opens at, which may be one file of that folder.
func FolderPath(folder, at string) string {
	info, err := os.Stat(filepath.Join(Locate(folder, path.Dir(at)), path.Base(at)))
	if err == nil && !info.IsDir() {
		return path.Dir(at)
	}
	return at
}

// IsDir reports whether a path leads to a folder.
func IsDir(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.IsDir()
}

func resolve(name string) (string, error) {
	absolute, err := filepath.Abs(name)
	if err != nil {
		return "", err
	}
	return filepath.EvalSymlinks(absolute)
}

// entry is a regular file or a subfolder of a hospital's folder.
type entry struct {
	fs.FileInfo
	name     string   // relative to that folder
	original string   // absolute, and without links
	parents  []string // the originals of the folders on the way
}

// list returns a folder's contents, breadth first. It follows the links that stay inside, and refuses any other.
func list(folder string) ([]entry, error) {
	top, err := resolve(folder)
	if err != nil {
		return nil, unreadable(folder, err)
	}

	all, err := entry{original: top}.children(top)
	for i := 0; err == nil && i < len(all); i++ {
		if all[i].IsDir() {
			var more []entry
			more, err = all[i].children(top)
			all = append(all, more...)
		}
	}

	switch {
	case errors.Is(err, errStrayLink):
		return nil, fmt.Errorf("%s has %w: replace it by a copy or a hard link (`find -type l` lists the links)", folder, err)
	case err != nil:
		return nil, unreadable(folder, err)
	case len(all) == 0:
		return nil, fmt.Errorf("%s is empty: put the study's data there, or mount its disk", folder)
	}
	return all, nil
}

var errStrayLink = errors.New("a symbolic link that leads out of it, nowhere, or in a circle")

func (e entry) children(top string) (all []entry, err error) {
	found, err := os.ReadDir(e.original)
	if err != nil {
		return nil, err
	}

	parents := append(slices.Clone(e.parents), e.original)
	for _, d := range found {
		child := entry{name: path.Join(e.name, d.Name()), original: filepath.Join(e.original, d.Name()), parents: parents}
		if d.Type()&fs.ModeSymlink != 0 {
			child.original, err = resolve(child.original)
			if err != nil || !account.Within(top, child.original) || slices.Contains(parents, child.original) {
				return nil, errStrayLink
			}
		}
		if child.FileInfo, err = os.Stat(child.original); err != nil {
			return nil, err
		}
		if child.Mode().IsRegular() || child.IsDir() && d.Name() != "lost+found" {
			all = append(all, child)
		}
	}
	return all, nil
}

func unreadable(folder string, err error) error {
	return fmt.Errorf("%s cannot be read (%w): name a folder on the node's machine, all of which its account may read", folder, withoutName(err))
}

// withoutName removes the file's name from an error, since that may be a patient's.
func withoutName(err error) error {
	if e, is := errors.AsType[*fs.PathError](err); is {
		return withoutName(e.Err)
	}
	if e, is := errors.AsType[*os.LinkError](err); is {
		return withoutName(e.Err)
	}
	return err
}
