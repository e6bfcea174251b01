package cli

import "os"

func Exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}

func IsRegularFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}
