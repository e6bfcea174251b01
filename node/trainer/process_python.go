package trainer

import (
	"bytes"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"consilium/clients/python"
)

// libraryFolder is where the node unpacks its Python library. No file of a bundle can have such a name.
const libraryFolder = ".library"

// provideLibrary unpacks the Python package consilium below a folder, and lets the command import it. It comes after a copy that
// the program brings or that the hospital's PYTHONPATH names, and before one that pip installed.
func provideLibrary(cmd *exec.Cmd, folder string) error {
	folder, err := filepath.Abs(folder)
	if err != nil {
		return err
	}
	root, err := openProgramFolder(folder)
	if err != nil {
		return err
	}
	defer root.Close()

	err = fs.WalkDir(python.Library, ".", func(name string, d fs.DirEntry, err error) error {
		file := filepath.Join(libraryFolder, filepath.FromSlash(name))
		if err != nil {
			return err
		}
		if d.IsDir() {
			return root.MkdirAll(file, 0o700)
		}

		text, err := python.Library.ReadFile(name)
		if there, _ := root.ReadFile(file); err != nil || bytes.Equal(there, text) {
			return err
		}
		return root.WriteFile(file, text, 0o600)
	})

	path := append(filepath.SplitList(os.Getenv("PYTHONPATH")), filepath.Join(folder, libraryFolder))
	cmd.Env = append(cmd.Env, "PYTHONPATH="+strings.Join(path, string(filepath.ListSeparator)))
	return err
}
