package input

import (
	"fmt"
	"io"
	"io/fs"
	"os"
)

// DigestPath writes into a digest the content of a file or, for a folder of images, the names and sizes of its files. It leaves out the
// folder results, which may lie inside. A file that cannot be read is passed over here, and reported by whoever needs it.
func DigestPath(digest io.Writer, path, results string) {
	info, err := os.Stat(path)
	if err != nil {
		return
	}

	if info.Mode().IsRegular() {
		if f, err := os.Open(path); err == nil {
			defer f.Close()
			_, _ = io.Copy(digest, f)
		}
		return
	}

	skipped, _ := os.Stat(results)
	_ = fs.WalkDir(os.DirFS(path), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return nil
		}
		switch info, err := entry.Info(); {
		case err != nil:
		case skipped != nil && os.SameFile(info, skipped):
			return fs.SkipDir
		case !entry.IsDir():
			fmt.Fprintln(digest, name, info.Size())
		}
		return nil
	})
}
