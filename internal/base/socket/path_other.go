//go:build !linux

package socket

// short returns a path to the socket that fits the system's limit, until done is called.
func short(dir, name string) (path string, done func(), err error) { return shortByLink(dir, name) }
