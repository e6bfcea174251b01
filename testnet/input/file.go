package input

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"consilium/internal/base/strict"
)

// File is the text of a manifest. It adds its name and the line to errors. The zero File stands for a manifest in memory,
// whose paths are relative to the current folder.
type File struct {
	name   string
	text   string
	folder string // to which its paths are relative
}

// Read reads a manifest.
func Read(name string) (File, error) {
	data, err := strict.ReadFile(name)
	return File{name, strings.ReplaceAll(string(data), "\r\n", "\n"), filepath.Dir(name)}, err
}

// Text returns the manifest as it was written.
func (f File) Text() string { return f.text }

// InMemory reports whether f is the zero File.
func (f File) InMemory() bool { return f.name == "" }

// Is reports whether a path leads to the manifest's own file.
func (f File) Is(path string) bool {
	own, ownErr := os.Stat(f.name)
	other, otherErr := os.Stat(path)
	return ownErr == nil && otherErr == nil && os.SameFile(own, other)
}

// Within returns the file with its paths relative to a folder that it names. An empty name changes nothing.
func (f File) Within(folder string) File {
	if folder == "" {
		return f
	}

	// Joining would cancel a leading ".." against a symbolic link.
	if real, err := filepath.EvalSymlinks(f.folder); err == nil {
		f.folder = real
	}
	f.folder = f.Path(folder)
	return f
}

// Decode parses the text into v, and refuses unknown keys.
func (f File) Decode(v any) error {
	if err := strict.TOML([]byte(f.text), v); err != nil {
		return f.atLine(err, 0)
	}
	return nil
}

// Path returns the path of a file that the manifest names.
func (f File) Path(name string) string {
	if name == "" || filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(f.folder, name)
}

// Has reports whether the manifest sets a key.
func (f File) Has(key string) bool { return strict.Line(f.text, key) > 0 }

// At places an error at a key.
func (f File) At(err error, key ...string) error { return f.atLine(err, strict.Line(f.text, key...)) }

// AtKeyOrFlag places an error at a key of the manifest's top or, for a manifest in memory, at the flag of the same name.
func (f File) AtKeyOrFlag(err error, key string) error {
	if f.InMemory() {
		return fmt.Errorf("--%s: %w", key, err)
	}
	return f.At(fmt.Errorf("%s: %w", key, err), key)
}

// AtHospital places an error at the i-th [[hospital]], counted from 0.
func (f File) AtHospital(i int, err error) error {
	for number, line := range strings.Split(f.text, "\n") {
		if strings.HasPrefix(strings.TrimSpace(line), "[[hospital]]") {
			if i--; i < 0 {
				return f.atLine(err, number+1)
			}
		}
	}
	return f.atLine(err, 0)
}

// AtString places an error at a quoted string, or else at the key of its list.
func (f File) AtString(err error, text, key string) error {
	quotes := func(line string) bool {
		return strings.Contains(line, `"`+text+`"`) || strings.Contains(line, "'"+text+"'")
	}
	if i := slices.IndexFunc(strings.Split(f.text, "\n"), quotes); i >= 0 {
		return f.atLine(err, i+1)
	}
	return f.At(err, key)
}

// atLine prefixes an error with the file's name and a line number. Line 0 stands for an unknown line, and is left out.
func (f File) atLine(err error, line int) error {
	if f.InMemory() {
		return err
	}
	if line == 0 {
		return fmt.Errorf("%s: %w", f.name, err)
	}
	return fmt.Errorf("%s: line %d: %w", f.name, line, err)
}
