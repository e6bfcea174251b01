//go:build !linux

package socket

import "path/filepath"

// short returns the plain path of the socket. Without /proc it cannot be shortened to the system's limit of about 100 bytes.
func short(dir, name string) (path string, done func(), err error) {
	return filepath.Join(dir, name), func() {}, nil
}
