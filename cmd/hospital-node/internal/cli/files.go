package cli

import "os"

// Exists reports whether a file or folder can be examined.
func Exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}

// IsRegularFile reports whether a path leads to a file, as opposed to a folder, a pipe or nothing.
func IsRegularFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}
