// Package resultdir names the folders under a home's results/, and finds the folder of a study by its hash.
//
// The first study of a name gets results/NAME, and later ones NAME-2, NAME-3 and so on. The numbers are local to a hospital, so only
// the [AboutFile] says whose a folder is. [ListFiles] decides which of a folder's files an audience gets.
package resultdir

import (
	"cmp"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	// AboutFile holds the [About] of a folder. A study that was run by hand has none.
	AboutFile = "study.json"

	// StoppedSuffix is added to the folder of a stopped training when a later study takes its name.
	StoppedSuffix = "-stopped"
)

// About is the metadata in results/NAME that identifies the study.
type About struct {
	Name    string    `json:"name"`
	Title   string    `json:"title,omitempty"`
	Study   string    `json:"study"` // its ID
	Purpose string    `json:"purpose,omitempty"`
	AskedBy string    `json:"asked_by"`
	Asked   time.Time `json:"asked"`
	Ended   time.Time `json:"ended"`         // by this hospital's clock
	Why     string    `json:"why,omitempty"` // why there is no answer

	// Partial marks a training that has not finished: it is still running, or was stopped for the reason Why. Round is the last
	// round in its files.
	Partial bool `json:"partial,omitempty"`
	Round   int  `json:"round,omitempty"`
}

// Called returns the study's title, or its name.
func (a About) Called() string { return cmp.Or(a.Title, a.Name) }

// ReadAbout reads a folder's AboutFile. It returns the zero value if that is missing or damaged.
func ReadAbout(folder string) (about About) {
	if folder == "" {
		return About{}
	}
	if text, err := os.ReadFile(filepath.Join(folder, AboutFile)); err != nil || json.Unmarshal(text, &about) != nil {
		return About{}
	}
	return about
}

// Path returns the folder of the first, second, … study of a name.
func Path(home, name string, number int) string {
	if number > 1 {
		name += "-" + strconv.Itoa(number)
	}
	return filepath.Join(home, "results", name)
}

// FreeNumber returns the lowest number for which a name has no folder.
func FreeNumber(home, name string) int {
	for number := 1; ; number++ {
		if _, err := os.Stat(Path(home, name, number)); err != nil { // any error but absence recurs when the folder is written
			return number
		}
	}
}

// Folder is a folder of results. The zero value stands for none.
type Folder struct {
	Path string
	About
}

// Base returns the folder's name within results/, or "".
func (f Folder) Base() string {
	_, name := filepath.Split(f.Path)
	return name
}

// Index lists a home's folders at one moment, and reads each AboutFile at most once. It is not safe for concurrent use.
type Index struct {
	Names []string // sorted

	home   string
	read   map[string]Folder
	series map[string]*series
}

// series is the state of the search among the folders that the node may have given to the studies of one name.
type series struct {
	unread []string
	byHash map[string]Folder
}

// Scan returns the index of a home. It is empty if results/ cannot be read, as before the first study.
func Scan(home string) *Index {
	x := &Index{home: home, read: map[string]Folder{}, series: map[string]*series{}}
	entries, _ := os.ReadDir(filepath.Join(home, "results"))
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), ".") { // results are written under a hidden name first
			x.Names = append(x.Names, e.Name())
		}
	}
	return x
}

// Named returns results/NAME, whichever study it belongs to.
func (x *Index) Named(name string) Folder {
	if _, exists := slices.BinarySearch(x.Names, name); exists && x.read[name].Path == "" {
		path := Path(x.home, name, 1)
		x.read[name] = Folder{path, ReadAbout(path)}
	}
	return x.read[name]
}

// Of returns the folder that the node has written for a study. It ignores copies under other names, such as NAME-2.old.
func (x *Index) Of(name, hash string) Folder {
	s := x.series[name]
	if s == nil {
		// The folders that were moved aside come before the numbered ones, since NAME-2026 may be a copy of one of them.
		aside := name + StoppedSuffix
		s = &series{slices.Concat([]string{name, aside}, x.numbered(aside), x.numbered(name)), map[string]Folder{}}
		x.series[name] = s
	}

	for ; s.byHash[hash].Path == "" && len(s.unread) > 0; s.unread = s.unread[1:] {
		if f := x.Named(s.unread[0]); f.Study != "" && s.byHash[f.Study].Path == "" {
			s.byHash[f.Study] = f
		}
	}
	return s.byHash[hash]
}

// numbered returns the folders NAME-N by ascending N. The node counts from 2, whereas people name their copies by years and dates, so
// the original comes first.
func (x *Index) numbered(name string) (names []string) {
	first, _ := slices.BinarySearch(x.Names, name+"-")
	for _, folder := range x.Names[first:] {
		suffix, found := strings.CutPrefix(folder, name+"-")
		if !found {
			break
		}
		if _, err := strconv.ParseUint(suffix, 10, 64); err == nil {
			names = append(names, folder)
		}
	}

	slices.SortStableFunc(names, func(a, b string) int { return len(a) - len(b) })
	return names
}
