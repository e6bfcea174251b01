package durable

import (
	"io/fs"
	"os"
	"path/filepath"
)

// Glob returns the paths below dir that match a pattern with slashes. Unlike filepath.Glob it takes dir literally, so a folder such as
// "node[1]" is searched, too.
func Glob(dir, pattern string) ([]string, error) {
	names, err := fs.Glob(os.DirFS(filepath.Clean(dir)), pattern)
	for i, name := range names {
		names[i] = filepath.Join(dir, name)
	}
	return names, err
}
