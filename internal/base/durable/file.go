package durable

import (
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"sync"
)

// WriteFile replaces a file atomically: a reader, or a restart, finds the old content or the new and nothing in between.
func WriteFile(name string, data []byte, mode fs.FileMode) error {
	return WriteFiles(mode, File{Name: name, Data: data})
}

// File is the name and the content of a file to write.
type File struct {
	Name string
	Data []byte
	More [][]byte // follows Data, so that large content need not be copied together

	Stream iter.Seq[[]byte] // replaces both, for content that is never in memory as a whole
}

func (file File) writeTo(f *os.File) error {
	if file.Stream == nil {
		file.Stream = slices.Values(append([][]byte{file.Data}, file.More...))
	}
	for piece := range file.Stream {
		if err := write(f, piece); err != nil {
			return err
		}
	}
	return nil
}

// WriteFiles replaces files of one folder, in this order. It waits for the disk twice,
// however many there are: for all contents together, and for the names.
func WriteFiles(mode fs.FileMode, files ...File) error {
	temporary := make([]string, len(files))
	errs := make([]error, len(files))
	var all sync.WaitGroup
	for i, f := range files {
		all.Go(func() { temporary[i], errs[i] = writeTemporary(f, mode) })
	}
	all.Wait()
	err := errors.Join(errs...)
	for i, f := range files {
		if err == nil {
			err = os.Rename(temporary[i], f.Name)
		}
		if err != nil && temporary[i] != "" {
			os.Remove(temporary[i])
		}
	}
	if err == nil {
		err = SyncDir(filepath.Dir(files[0].Name))
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", files[len(files)-1].Name, err)
	}
	return nil
}

// writeTemporary writes and syncs the content under a temporary name in the file's folder, and returns that name.
func writeTemporary(file File, mode fs.FileMode) (name string, err error) {
	f, err := os.CreateTemp(filepath.Dir(file.Name), "."+filepath.Base(file.Name)+".*")
	if err != nil {
		return "", err
	}
	err = f.Chmod(mode)
	if err == nil {
		err = file.writeTo(f)
	}
	if err == nil {
		err = Sync(f)
	}
	return f.Name(), errors.Join(err, f.Close())
}

// SyncDir makes the names in a folder durable.
func SyncDir(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer d.Close()
	return Sync(d)
}

// Synced, unless nil, is called after every Sync. Measurements use it to simulate a slow disk. It is set before anything is written.
var Synced func()

// SkipFlush makes Sync return without waiting for the disk. It is for tests, which stop processes but never the machine, and is set
// before anything is written.
var SkipFlush bool

// Sync returns when what was written to a file is on the disk, unless the file is in a [ScratchDir].
func Sync(f *os.File) error {
	reportSync(f)

	var err error
	if !SkipFlush && !isScratch(f) {
		err = f.Sync()
	}
	if Synced != nil {
		Synced()
	}
	return err
}

// Erase overwrites a small secret file and removes it. Overwriting is best
// effort: a journaling file system or a flash disk may keep the old blocks.
func Erase(name string) error {
	info, err := os.Stat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	f, err := os.OpenFile(name, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteAt(make([]byte, info.Size()), 0)
	err = errors.Join(err, Sync(f), f.Close(), os.Remove(name))
	return errors.Join(err, SyncDir(filepath.Dir(name)))
}
