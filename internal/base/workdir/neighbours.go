package workdir

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// A script that gets one hospital's part of a table often saves what it derives from it nearby, such as ../data/clean.csv. Through a
// link, that would overwrite the user's file, and the hospitals would read each other's parts.

const (
	maxNeighbours  = 200
	maxLevelsAbove = 3 // at which a folder with both the program and the table still counts as their project

	// besideTable, within SavedFolder, has the neighbours that the program has changed.
	besideTable = "beside-table"
)

// neighbourhood has the files outside a source's root that its program may derive from a table.
type neighbourhood struct {
	table     string          // absolute
	project   string          // the nearest folder with both the root and the table, or else the table's
	mentioned map[string]bool // the words of the program's code, configuration and command
	copied    []string
}

// AddNeighbours makes later clones copy the small files beside a table, and the data near it that the program names. A later Watch also
// covers the neighbours that stay shared.
func (s *Source) AddNeighbours(table string, command []string) error {
	paths, err := pathsOf(table)
	if err != nil {
		return err
	}

	n := &neighbourhood{table: paths[0], project: filepath.Dir(paths[0]), mentioned: map[string]bool{}}
	for above, i := s.root, 0; i <= maxLevelsAbove && above != filepath.Dir(above); above, i = filepath.Dir(above), i+1 {
		if isBelow(above, n.table) {
			n.project = above
			break
		}
	}
	for word := range strings.FieldsFuncSeq(strings.Join(command, " ")+s.code(), endsFileName) {
		n.mentioned[word] = true
	}
	s.near = n

	// The files that the program names are the first to get a copy.
	found := s.neighbours()
	var copied int64
	for _, isNamed := range []bool{true, false} {
		for _, path := range slices.Sorted(maps.Keys(found)) {
			size := found[path].Size()
			fits := size <= maxCopiedFile && copied+size <= maxCopiedBytes && len(n.copied) < maxNeighbours
			if fits && n.isNamed(path) == isNamed && n.isData(path) {
				n.copied = append(n.copied, path)
				copied += size
			}
		}
	}
	return nil
}

func isBelow(folder, path string) bool {
	return strings.HasPrefix(path, folder+string(filepath.Separator))
}

func (n *neighbourhood) isNamed(path string) bool {
	return filepath.Ext(path) != "" && listed{name: path}.isAmong(n.mentioned)
}

// isData reports whether a file is of the table's kind, or in its branch of the project. A program's other outputs, such as ../logs,
// go where the user expects them.
func (n *neighbourhood) isData(path string) bool {
	branch, _, _ := strings.Cut(strings.TrimPrefix(n.table, n.project+"/"), "/")
	return filepath.Ext(path) == filepath.Ext(n.table) || filepath.Dir(path) == filepath.Dir(n.table) ||
		isBelow(filepath.Join(n.project, branch), path)
}

// code returns the text of the program's code and configuration.
func (s *Source) code() string {
	var all strings.Builder
	for _, e := range s.entries {
		if !e.linked && (listed{name: e.name}).isSource() {
			text, _ := os.ReadFile(filepath.Join(s.root, e.name)) // the program reports a file that it needs and cannot read
			all.WriteString("\n" + string(text))
		}
	}
	if s.scripts != nil {
		all.WriteString(s.scripts.code())
	}
	return all.String()
}

// neighbours returns the present state of the files beside the table, and of those in the project that the program names.
func (s *Source) neighbours() map[string]fs.FileInfo {
	found := map[string]fs.FileInfo{}
	beside := filepath.Dir(s.near.table)
	for _, folder := range slices.Compact([]string{beside, s.near.project}) {
		scanned, err := scanFolder(folder)
		if err != nil {
			continue
		}

		for _, e := range scanned.entries {
			path := filepath.Join(folder, e.name)
			isCloned := isBelow(s.root, filepath.Join(scanned.root, e.name))
			if isCloned || path == s.near.table || strings.Contains(e.name, SavedFolder) || hasExtension(path, codeExtensions) {
				continue
			}
			if filepath.Dir(path) != beside && !s.near.isNamed(path) {
				continue
			}
			if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() && !isOwnOutput(info) {
				found[path] = info
			}
		}
	}
	return found
}

// watchNeighbours returns a function that lists the shared neighbours which have changed, or which the program seems to have created.
func (s *Source) watchNeighbours() func() []string {
	if s.near == nil {
		return func() []string { return nil }
	}

	before := s.neighbours()
	return func() (changed []string) {
		for path, now := range s.neighbours() {
			was, existed := before[path]
			isLinked := existed && !slices.Contains(s.near.copied, path)
			if (isLinked || s.near.isNamed(path)) && (!existed || !isUnchanged(was, now)) {
				name, _ := s.nameOf(path)
				changed = append(changed, name)
			}
		}
		return changed
	}
}

// copyNeighbours replaces the links to the small neighbours by copies. n may be nil.
func (f *Folder) copyNeighbours(n *neighbourhood) error {
	if f == nil || n == nil {
		return nil
	}

	for _, path := range n.copied {
		name := strings.TrimPrefix(path, string(filepath.Separator))
		err := f.unlinkFolders(filepath.Dir(name))
		if err == nil {
			err = copyInto(f.mirror, name, path)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) {
			return err
		}
		if inside, isInside := f.source.nameOf(path); isInside && err == nil {
			f.given[inside], _ = os.Stat(filepath.Join(f.mirror, name))
		}
	}
	return f.scripts.copyNeighbours(n)
}

// saveNeighbours keeps the copies that the program has changed. n may be nil.
func (f *Folder) saveNeighbours(n *neighbourhood, target string) error {
	if f == nil || n == nil {
		return nil
	}

	for _, path := range n.copied {
		own := filepath.Join(f.mirror, path)
		original, errOriginal := os.Stat(path)
		now, err := os.Lstat(own)
		if errOriginal != nil || err != nil || !now.Mode().IsRegular() || !now.ModTime().After(original.ModTime()) || isBelow(f.Path, own) {
			continue
		}
		if err := errors.Join(os.MkdirAll(target, 0o700), copyInto(target, strings.TrimPrefix(path, n.project+"/"), own)); err != nil {
			return err
		}
	}
	return f.scripts.saveNeighbours(n, target)
}
