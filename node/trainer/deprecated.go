package trainer

import "fmt"

// ReadFiles reads a program's files below a folder. For a folder it reads all files in it.
//
// Deprecated: use [Bundle.AddFiles], which takes binary files, too.
func ReadFiles(folder string, names []string) (files []File, err error) {
	var b Bundle
	if err := b.AddFiles(folder, names); err != nil {
		return nil, err
	}
	if len(b.Blobs) > 0 {
		return nil, fmt.Errorf("%s is not a text file: install it at the hospitals beside the interpreter", b.Blobs[0].Name)
	}
	return b.Files, nil
}
