package reads

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"consilium/internal/base/account"
	"consilium/internal/base/durable"
)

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

// entry is a regular file or a subfolder of a hospital's folder.
type entry struct {
	fs.FileInfo
	name     string   // relative to that folder
	original string   // absolute, and without links
	parents  []string // the originals of the folders on the way
}

// list returns what visit visits.
func list(folder string) (all []entry, err error) {
	err = visit(folder, func(e entry) { all = append(all, e) })
	return all, err
}

// visit goes through a folder's contents, breadth first. It follows the links that stay inside, and refuses any other.
func visit(folder string, see func(entry)) error {
	top, err := durable.Resolve(folder)
	if err != nil {
		return unreadable(folder, err)
	}

	for queue := []entry{{original: top}}; len(queue) > 0; queue = queue[1:] {
		children, err := queue[0].children(top)
		switch {
		case errors.Is(err, errStrayLink):
			return fmt.Errorf("%s has %w: replace it by a copy or a hard link (`find -type l` lists the links)", folder, err)
		case err != nil:
			return unreadable(folder, err)
		case len(children) == 0 && queue[0].name == "":
			return empty(folder)
		}

		for _, child := range children {
			see(child)
			if child.IsDir() {
				queue = append(queue, child)
			}
		}
	}
	return nil
}

// checkTop refuses a folder that is missing or empty, in a time that does not depend on its size.
func checkTop(folder string) error {
	top, err := os.Open(folder)
	if err == nil {
		defer top.Close()
		_, err = top.Readdirnames(1)
	}

	switch {
	case errors.Is(err, io.EOF):
		return empty(folder)
	case err != nil:
		return unreadable(folder, err)
	}
	return nil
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
			child.original, err = durable.Resolve(child.original)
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

func empty(folder string) error {
	return fmt.Errorf("%s is empty: put the study's data there, or mount its disk", folder)
}

func unreadable(folder string, err error) error {
	return fmt.Errorf("%s cannot be read (%w): mount its disk, or name a folder on the node's machine, all of which its account may read",
		folder, withoutName(err))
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
