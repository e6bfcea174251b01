package lastrun

import (
	"archive/tar"
	"cmp"
	"io"
	"io/fs"
	"os"
	"path"
	"sync"
	"syscall"
)

const maxOutput = 1 << 20 // bytes, of which the last are kept

// failedEntry is an empty entry of the archive that says that the program has exited with an error.
const failedEntry = "failed"

// Recording notes which files a folder has before a program starts in it. As an io.Writer it takes the program's output.
type Recording struct {
	folder string
	given  map[string]fs.FileInfo

	mu     sync.Mutex
	output []byte
}

// Record begins a recording.
func Record(folder string) *Recording {
	r := &Recording{folder: folder, given: map[string]fs.FileInfo{}}
	_ = walkFiles(os.DirFS(folder), func(name string, info fs.FileInfo) error { // Archive meets the same error
		r.given[name] = info
		return nil
	})
	return r
}

func (r *Recording) Write(p []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.output = append(r.output, p...)
	r.output = r.output[max(0, len(r.output)-maxOutput):]
	return len(p), nil
}

// Archive writes the output, and the regular files that are new or changed. The program must have ended.
func (r *Recording) Archive(w io.Writer, hasFailed bool) error {
	r.mu.Lock()
	defer r.mu.Unlock()

	// A tar.Writer keeps its first error for all later calls.
	archive := tar.NewWriter(w)
	_ = archive.WriteHeader(&tar.Header{Name: OutputFile, Size: int64(len(r.output))})
	_, _ = archive.Write(r.output)

	err := r.addFiles(archive)
	if hasFailed || err != nil {
		_ = archive.WriteHeader(&tar.Header{Name: failedEntry})
	}
	return cmp.Or(err, archive.Close())
}

func (r *Recording) addFiles(archive *tar.Writer) error {
	// A program in a container may still replace its files, by a link into the home or by a pipe.
	root, err := os.OpenRoot(r.folder)
	if err != nil {
		return err
	}
	defer root.Close()

	return walkFiles(root.FS(), func(name string, info fs.FileInfo) error {
		if given := r.given[name]; given != nil && given.Size() == info.Size() && given.ModTime().Equal(info.ModTime()) {
			return nil
		}
		file, err := root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
		if err != nil {
			return err
		}
		defer file.Close()

		_ = archive.WriteHeader(&tar.Header{Name: path.Join(FilesFolder, name), Size: info.Size()})
		_, err = io.CopyN(archive, file, info.Size())
		return err
	})
}

// walkFiles visits the regular files of a tree, except Python's compiled modules. It follows no link.
func walkFiles(tree fs.FS, visit func(name string, info fs.FileInfo) error) error {
	return fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && entry.Name() == "__pycache__":
			return fs.SkipDir
		case !entry.Type().IsRegular():
			return nil
		}

		info, err := entry.Info()
		if err != nil {
			return err
		}
		return visit(name, info)
	})
}
