package table

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"consilium/model/table/internal/filekind"
	"consilium/model/table/internal/folder"
)

// pathState says what became of a path in a table.
type pathState uint8

const (
	pathExact     pathState = iota
	pathRespelled           // one file fits, with other slashes, letter case or Unicode normalisation
	pathExtended            // one file fits when an extension is added

	pathAbsent
	pathOnWindows // absent, and begins with a drive or a server
	pathAmbiguous
	pathFolder
	pathDenied
	pathForeign // its extension is not in the dictionary

	pathStates
)

func (s pathState) isFound() bool { return s <= pathExtended }

var windowsRoot = regexp.MustCompile(`^([A-Za-z]:[\\/]|\\\\)`)

// locator finds the files that the cells of a table name. It is safe for concurrent use.
type locator struct {
	root       string
	extensions []string

	mutex    sync.Mutex
	listings map[string]map[string][]string // by folder, the names in it by their folded form
}

func newLocator(root string, extensions []string) *locator {
	return &locator{root: root, extensions: extensions, listings: map[string]map[string][]string{}}
}

// kindOf returns the extension among the locator's that a file has or, as a DICOM file, stands for. It returns "" if there is none.
func (l *locator) kindOf(path string) string {
	if extension := filekind.Among(path, l.extensions); extension != "" {
		return extension
	}
	if filekind.HasDICOMName(path) && (slices.Contains(l.extensions, filekind.DICOM) || slices.Contains(l.extensions, "dicom")) {
		return filekind.DICOM
	}
	return ""
}

// locate returns the absolute path of the file that a cell names. A file of exactly that name comes first.
func (l *locator) locate(cell string) (string, pathState) {
	// Only a well-known extension is refused at once. Any other ending may be part of a name that lacks its extension.
	if l.kindOf(cell) == "" && filekind.Printable(cell) != "" {
		return "", pathForeign
	}

	path := resolve(l.root, cell)
	state := pathExact
	info, err := os.Stat(path)
	if err != nil || info.IsDir() {
		var others []string
		switch others, state = l.alternatives(strings.ReplaceAll(cell, `\`, "/")); {
		case len(others) > 1:
			return "", pathAmbiguous
		case len(others) == 1:
			path = others[0]
			info, err = os.Stat(path)
		}
	}

	switch {
	case errors.Is(err, fs.ErrPermission):
		return "", pathDenied
	case err != nil && windowsRoot.MatchString(cell):
		return "", pathOnWindows
	case err == nil && info.IsDir():
		return "", pathFolder
	case err != nil || !info.Mode().IsRegular():
		return "", pathAbsent
	case l.kindOf(path) == "":
		return "", pathForeign
	}
	return path, state
}

// alternatives returns the files that a path with slashes may mean, where none has exactly that name: those that differ in letter case
// or Unicode normalisation, as in a table from another operating system, and those that have an extension more.
func (l *locator) alternatives(name string) ([]string, pathState) {
	dir := l.root
	if filepath.IsAbs(name) {
		dir = string(filepath.Separator)
	}
	parts := strings.Split(name, "/")
	for _, part := range parts[:len(parts)-1] {
		same := l.named(dir, part)
		if len(same) > 1 {
			return same, pathAmbiguous
		}
		dir = append(same, filepath.Join(dir, part))[0] // as it is written, if the folder above cannot be listed
	}

	base := parts[len(parts)-1]
	if filekind.Among(base, l.extensions) == "" {
		var extended []string
		for _, extension := range l.extensions {
			extended = append(extended, l.named(dir, base+"."+extension)...)
		}
		if extended != nil {
			return extended, pathExtended
		}
	}
	return l.named(dir, base), pathRespelled
}

// named returns the path of the folder's entry with exactly this name if there is one, and otherwise the paths of all entries whose
// names are equal to it under folder.Fold.
func (l *locator) named(dir, name string) (paths []string) {
	same := l.listing(dir)[folder.Fold(name)]
	if slices.Contains(same, name) {
		same = []string{name}
	}
	for _, one := range same {
		paths = append(paths, filepath.Join(dir, one))
	}
	return paths
}

// listing returns the names in a folder by their folded form. It reads each folder once.
func (l *locator) listing(dir string) map[string][]string {
	l.mutex.Lock()
	defer l.mutex.Unlock()

	names, known := l.listings[dir]
	if !known {
		entries, _ := os.ReadDir(dir) // a folder that cannot be listed offers no alternative
		names = make(map[string][]string, len(entries))
		for _, entry := range entries {
			key := folder.Fold(entry.Name())
			names[key] = append(names[key], entry.Name())
		}
		l.listings[dir] = names
	}
	return names
}

func resolve(root, name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(root, filepath.FromSlash(name))
}
