package socket

import (
	"fmt"
	"os"
	"path/filepath"
)

const longest = 107 // bytes of a socket's path that the system takes

// short returns a path to the socket that fits the system's limit. If the plain path is too long, it opens the folder and goes through
// /proc/self/fd. done closes the folder.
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
