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

// libraryFolder is where the node unpacks its Python library by default, below the program's folder. No file of a bundle can
// have such a name.
const libraryFolder = ".library"

// provideLibrary unpacks the Python package consilium into a folder, and lets the command import it. It comes after a copy that
// the program brings or that the hospital's PYTHONPATH names, and before one that pip installed.
func provideLibrary(cmd *exec.Cmd, folder string) error {
	folder, err := filepath.Abs(folder)
	if err != nil {
		return err
	}

	err = fs.WalkDir(python.Library, ".", func(name string, d fs.DirEntry, err error) error {
		file := filepath.Join(folder, filepath.FromSlash(name))
		if err != nil {
			return err
		}
		if d.IsDir() {
			return os.MkdirAll(file, 0o700)
		}

		text, err := python.Library.ReadFile(name)
		if there, _ := os.ReadFile(file); err != nil || bytes.Equal(there, text) {
			return err
		}
		return os.WriteFile(file, text, 0o600)
	})

	path := append(filepath.SplitList(os.Getenv("PYTHONPATH")), folder)
	cmd.Env = append(cmd.Env, "PYTHONPATH="+strings.Join(path, string(filepath.ListSeparator)))
	return err
}
