package socket

import (
	"fmt"
	"os"
	"path/filepath"
)

const maxPortablePath = 103 // bytes of a socket's path on macOS and the BSDs

// shortByLink shortens the path of a socket on systems without /proc. If the plain path is too long, it goes through a symbolic link
// in a new folder that no other user can change. done removes the link.
func shortByLink(dir, name string) (path string, done func(), err error) {
	if path := filepath.Join(dir, name); len(path) <= maxPortablePath {
		return path, func() {}, nil
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return "", nil, err
	}

	// TMPDIR may itself be too long.
	private, err := os.MkdirTemp("/tmp", "socket")
	if err != nil {
		return "", nil, fmt.Errorf("the path %s is too long for a socket, and no link to it can be made: %w", dir, err)
	}
	link := filepath.Join(private, "dir")
	done = func() {
		_ = os.Remove(link)
		_ = os.Remove(private)
	}

	if err := os.Symlink(dir, link); err != nil {
		done()
		return "", nil, err
	}
	return filepath.Join(link, name), done, nil
}
