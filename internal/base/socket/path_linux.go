package socket

import (
	"fmt"
	"os"
	"path/filepath"
)

const longest = 107 // bytes of a socket's path that the system takes

// short is a path that is not too long, however long the folder's own is: through the open folder then, which
// needs /proc. done closes that.
func short(dir, name string) (path string, done func(), err error) {
	if path := filepath.Join(dir, name); len(path) <= longest {
		return path, func() {}, nil
	}
	folder, err := os.Open(dir)
	if err != nil {
		return "", nil, err
	}
	return filepath.Join("/proc/self/fd", fmt.Sprint(folder.Fd()), name), func() { _ = folder.Close() }, nil
}
