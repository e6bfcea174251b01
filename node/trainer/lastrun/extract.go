package lastrun

import (
	"archive/tar"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"consilium/internal/base/durable"
)

// These keep a program from filling the home's disk.
const (
	maxBytes = 1 << 30
	maxFiles = 10_000
)

// No error names a file, since a script may name its files after patients.
var (
	errFailed   = errors.New("it ended with an error, which " + OutputFile + " shows")
	errTooLarge = errors.New("it wrote more than 1 GiB or 10,000 files, so some were not kept")
	errArchive  = errors.New("its files did not arrive whole")
)

// Extract stores an archive of [Recording.Archive] in dir, in place of an earlier one. It writes only OutputFile and regular files below
// FilesFolder, which only the owner can read and nobody can execute. The files of a program that has failed are kept too.
func Extract(r io.Reader, dir string) error {
	if err := removeKept(dir); err != nil {
		return err
	}

	var verdict error
	archive := tar.NewReader(r)
	room := int64(maxBytes)
	for files := 0; ; files++ {
		entry, err := archive.Next()
		switch {
		case errors.Is(err, io.EOF) && files > 0:
			return verdict
		case err != nil || !isExpected(entry):
			return errArchive
		case entry.Name == failedEntry:
			verdict = errFailed
		case entry.Size > room || files > maxFiles: // a smaller file may follow, such as the model after a cache
			verdict = cmp.Or(verdict, errTooLarge)
		default:
			room -= entry.Size
			if err := store(filepath.Join(dir, filepath.FromSlash(entry.Name)), archive); err != nil {
				return fmt.Errorf("one of its files could not be stored: %w", cmp.Or(errors.Unwrap(err), err))
			}
		}
	}
}

func isExpected(entry *tar.Header) bool {
	isFile := fs.ValidPath(entry.Name) && strings.HasPrefix(entry.Name, FilesFolder+"/")
	return entry.Typeflag == tar.TypeReg && (isFile || entry.Name == OutputFile || entry.Name == failedEntry)
}

// store writes a new file, or none.
func store(path string, content io.Reader) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}

	_, err = io.Copy(file, content)
	if err = cmp.Or(err, durable.Sync(file), file.Close()); err != nil {
		_ = os.Remove(path) // the first error says more
	}
	return err
}

// Copy copies what Extract has stored to another folder. It does nothing if there has been no last run.
func Copy(from, to string) error {
	if !exists(filepath.Join(from, OutputFile)) {
		return nil
	}
	if err := removeKept(to); err != nil {
		return err
	}

	return walkFiles(os.DirFS(from), func(name string, _ fs.FileInfo) error {
		if name != OutputFile && !strings.HasPrefix(name, FilesFolder+"/") {
			return nil
		}
		file, err := os.Open(filepath.Join(from, name))
		if err != nil {
			return err
		}
		defer file.Close()
		return store(filepath.Join(to, name), file)
	})
}

func removeKept(dir string) error {
	return errors.Join(os.RemoveAll(filepath.Join(dir, FilesFolder)), os.RemoveAll(filepath.Join(dir, OutputFile)))
}
