// Package reads puts a hospital's data at the path where a training script opens them.
//
// A packed program records that path in a [Spec]. The data are either the rows that the node hands to the program anyway, written in the
// layout of the author's file ([Describe], [Spec.Render]), or a folder that the hospital has named for the study ([Grant]). Each launch
// gets a new [Stage] with the data, which are removed when the program ends. A sandbox receives them through its socket ([Data.Send]), and
// so needs no access to any folder but an archive ([Site]). Elsewhere a large folder is linked, and watched for changes ([ChangeLog]).
package reads

import (
	"bytes"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"consilium/internal/base/words"
)

// Spec is the table [reads] of a packed program. Its paths are clean, and relative to the program's working folder.
type Spec struct {
	Path    string   `toml:"path,omitempty"`         // of the table or the folder; empty if the program opens neither
	Folders []string `toml:"make_folders,omitempty"` // are created empty, because the script expects to write there

	// These describe a table.
	Delimiter string   `toml:"delimiter,omitempty"`
	NoHeader  bool     `toml:"no_header,omitempty"`
	Columns   []Column `toml:"column,omitempty"`
}

const (
	maxDepth      = 8 // of the leading .. in a path
	maxPathLength = 200

	// MaxFolders limits Spec.Folders.
	MaxFolders = 50
)

// IsTable reports whether the program opens a table. s may be nil.
func (s *Spec) IsTable() bool { return s != nil && len(s.Columns) > 0 }

// IsFolder reports whether the program opens a folder. s may be nil.
func (s *Spec) IsFolder() bool { return s != nil && s.Path != "" && len(s.Columns) == 0 }

// Check validates what a proposer has written. s may be nil.
func (s *Spec) Check() error {
	if s == nil {
		return nil
	}
	if len(s.Folders) > MaxFolders {
		return fmt.Errorf("make_folders has more than %d entries: pack the program again", MaxFolders)
	}
	for _, name := range s.paths() {
		if err := CheckPath(name); err != nil {
			return fmt.Errorf("[reads]: %w", err)
		}
	}

	if !s.IsTable() {
		return nil
	}
	if _, rest := splitPath(s.Path); rest == "" {
		return fmt.Errorf("the table cannot be at %q: give --reads the path of the file that the program opens", s.Path)
	}
	if len(s.Delimiter) != 1 || !strings.Contains(",;\t| ", s.Delimiter) || !areBounded(s.Columns) {
		return errors.New("[reads] has an unusual delimiter, too many columns, or too long a spelling: pack the program with a plain CSV file")
	}
	return nil
}

func (s *Spec) paths() []string {
	if s.Path == "" {
		return s.Folders
	}
	return append(slices.Clone(s.Folders), s.Path)
}

// CheckPath refuses a path that no stage can provide.
func CheckPath(name string) error {
	depth, rest := splitPath(name)
	switch {
	case path.IsAbs(name) || strings.HasPrefix(name, "~"):
		return fmt.Errorf("%q is an absolute path, which a node cannot provide: let the program open a relative one, such as %q",
			name, path.Base(name))
	case name != path.Clean(name) || len(name) > maxPathLength || words.Printable(name) != name:
		return fmt.Errorf("%.50q is not a plain path of at most %d bytes: use one such as data/train", name, maxPathLength)
	case depth > maxDepth || strings.HasPrefix(rest, "."):
		return fmt.Errorf("%q is hidden, or more than %d levels above the program: use a path such as data/train", name, maxDepth)
	}
	return nil
}

// splitPath returns the number of leading .. in a clean path, and what follows them.
func splitPath(name string) (depth int, rest string) {
	for name == ".." || strings.HasPrefix(name, "../") {
		name = strings.TrimPrefix(name[2:], "/")
		depth++
	}
	if name == "." {
		return 0, ""
	}
	return depth, name
}

// Encode writes the table [reads], or nothing for nil.
func (s *Spec) Encode(out *bytes.Buffer) {
	if s == nil {
		return
	}

	out.WriteByte('\n')
	encoder := toml.NewEncoder(out)
	encoder.Indent = ""
	_ = encoder.Encode(map[string]*Spec{"reads": s}) // texts and flags, into memory
}
