package tables

import (
	"os"
	"path/filepath"
	"slices"

	"consilium/model/table"
)

// Origin returns the file from which a snapshot was last imported. It returns "" for a command, a folder of images and standard input.
func (t Table) Origin() string {
	if t.Cut.Source != "" || t.Cut.Rows > 0 {
		return t.Cut.Source
	}

	// Releases up to 0.10.0 noted only the folder of file variables. Unless the mapping names another, the rows were there too.
	m, err := table.ReadMapping(filepath.Join(t.Folder, table.MappingFile))
	if err != nil || len(m.Command) > 0 || m.Files != "" || t.Cut.Files == "" || t.Cut.Files == "/dev" {
		return ""
	}
	return filepath.Join(t.Cut.Files, t.File)
}

// origin returns the Origin of an export's snapshot. A drafted mapping names the copy in another snapshot, whose origin it then keeps.
func (e *export) origin(home string) string {
	folder := filepath.Dir(e.source)
	if e.source == "" || folder == "/dev" || folder == "/dev/fd" {
		return ""
	}
	if copied, err := openSnapshot(home, filepath.Base(folder)); err == nil {
		return copied.Origin()
	}
	return e.source
}

// inheritMapping reads the rows of a file by the mapping of the current snapshot. It returns nil unless that has a mapping, and the same
// header.
func inheritMapping(home, file string, rows []byte) *export {
	all, err := readCuts(home)
	if err != nil {
		return nil
	}
	last, err := openSnapshot(home, all.Latest[all.Current])
	if err != nil {
		return nil
	}
	how, _ := os.ReadFile(filepath.Join(last.Folder, table.MappingFile))
	m, err := table.ParseMapping(how)
	if len(how) == 0 || err != nil {
		return nil
	}

	m.File = file
	m.Command = nil
	if m.Files != "" { // it was relative to the mapping's original place
		m.Files = last.Cut.Files
	}

	before, _ := os.ReadFile(last.Rows())
	if header := headerOf(rows, *m); header == nil || !slices.Equal(header, headerOf(before, *m)) {
		return nil
	}
	e, err := newExport(m, how, rows, nil)
	if err != nil {
		return nil
	}
	e.reused = true
	return e
}

// headerOf returns the names of the columns as a file has them, or their numbers if it has none. It returns nil for an unreadable file.
func headerOf(rows []byte, m table.Mapping) []string {
	m.Columns = nil
	lines, err := table.ReadLines(rows, &m)
	if err != nil {
		return nil
	}
	return lines.Names
}
