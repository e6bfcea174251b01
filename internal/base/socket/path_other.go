//go:build !linux

package socket

import "path/filepath"

// short is the path of a socket. Systems take about 100 bytes.
func short(dir, name string) (path string, done func(), err error) {
	return filepath.Join(dir, name), func() {}, nil
}
