package catalogue

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"consilium/internal/base/strict"
	"consilium/node/results/resultdir"
	"consilium/node/study/proposal"
)

// Mode says which of several studies a name means.
//
// No single rule would do. Any member can reuse a name, even for another outcome, so "the latest" would let it replace the model in
// another hospital's script, and refusing the name would let it stop that script.
type Mode int

const (
	Current  Mode = iota // the open study, or else the latest; several open ones are an error
	Answered             // the latest that is open or has finished, or else the latest
	Folder               // the study in results/NAME
)

// minDigits is the length from which the start of a hash stands for a study.
const minDigits = 12

// abbreviates reports whether a word stands for a hash.
func abbreviates(word, hash string) bool {
	return len(word) >= minDigits && strings.HasPrefix(hash, word)
}

// Match is the study that a word means.
type Match struct {
	*Entry
	Results   resultdir.Folder // in mode Folder only; it may be somebody's copy
	Namesakes []Namesake       // what the word means in the other modes, if that differs
}

// Namesake is another study that a word could mean.
type Namesake struct {
	Hash   string         `json:"hash"` // empty if it was run by hand
	Name   string         `json:"name"`
	State  proposal.State `json:"state"`
	Folder string         `json:"folder"` // within results/, or empty
	Note   string         `json:"note"`   // see Warning
}

// Warning returns the sentences that say which study was chosen over its namesakes.
func Warning(namesakes []Namesake) string {
	var notes []string
	for _, n := range namesakes {
		notes = append(notes, n.Note)
	}
	return strings.Join(notes, " ")
}

// Find returns the study that a word means: the start of a hash, a name, or a folder such as NAME-2. A hash comes first, so that no
// member can take it over by naming a study after it. Only mode Folder finds studies of which the home has nothing but results.
func (c *Catalogue) Find(word string, mode Mode) (Match, error) {
	entries := c.Entries
	if mode == Folder {
		entries = append(c.copied(), entries...)
	}

	switch hashed := filter(entries, func(e *Entry) bool { return abbreviates(word, e.Hash) }); {
	case len(hashed) > 1:
		return Match{}, fmt.Errorf("the hashes of several studies begin with %s: give more digits", word)
	case len(hashed) == 1 && mode != Folder:
		return Match{Entry: hashed[0]}, nil
	case len(hashed) == 1:
		if folder := c.folderOrCopy(hashed[0]); folder.Path != "" {
			return Match{Entry: hashed[0], Results: folder}, nil
		}
		return Match{}, fmt.Errorf("%s has no results at this hospital", hashed[0])
	}
	return c.findNamed(entries, word, mode)
}

// FindFolder is Find in mode Folder for a command. It works in a home that has nothing but results, and spares a hash the cost of
// verifying the books.
func FindFolder(home, word string) (Match, error) {
	m, err := New(home).Find(word, Folder)
	if err == nil && abbreviates(word, m.Hash) {
		return m, nil
	}
	if c, err := Read(home); err == nil {
		return c.Find(word, Folder)
	}
	return m, err
}

// Mark returns what tells a study from its namesakes in a list: the start of its hash, and its folder if it has one.
func Mark(hash, folder string) string {
	if folder == "" {
		return fmt.Sprintf("%.12s", hash)
	}
	return fmt.Sprintf("%.12s, results/%s", hash, filepath.Base(folder))
}

func (c *Catalogue) findNamed(entries []*Entry, word string, mode Mode) (Match, error) {
	folder := c.folders().Named(word)
	owner := last(filter(entries, func(e *Entry) bool { return e.Hash == folder.Study }))
	named := filter(entries, func(e *Entry) bool { return e.Name == word })
	if named == nil && owner != nil && owner.Folder().Path == folder.Path { // the name of a copy must not delete the original
		named = []*Entry{owner}
	}

	open := filter(named, func(e *Entry) bool { return !e.State.Closed() })
	if len(open) > 1 && mode == Current {
		return Match{}, ambiguous(word, open)
	}
	meanings := []*Entry{
		Current:  cmp.Or(last(open), last(named)),
		Answered: cmp.Or(last(filter(named, func(e *Entry) bool { return e.State != proposal.Over })), last(named)),
		Folder:   cmp.Or(owner, c.entryOf(folder)),
	}

	m := Match{Entry: meanings[mode]}
	if m.Entry == nil {
		return m, c.unknown(word, mode)
	}
	if mode == Folder {
		m.Results = folder
	}

	seen := []*Entry{nil, m.Entry}
	for _, other := range append(meanings, open...) {
		if !slices.Contains(seen, other) {
			seen = append(seen, other)
			m.addNamesake(other, word, slices.Index(entries, other) > slices.Index(entries, m.Entry))
		}
	}
	return m, nil
}

func (m *Match) addNamesake(other *Entry, word string, isLater bool) {
	n := Namesake{Hash: other.Hash, Name: other.Name, State: other.State, Folder: other.Folder().Base()}
	subject := "An earlier study has this name"
	if isLater {
		subject = "A later study has this name"
	}

	switch {
	case other.Hash == "":
		n.Folder = word
		n.Note = fmt.Sprintf("results/%s belongs to another study, which was run by hand.", word)
	case other.Name != word:
		n.Folder = word
		n.Note = fmt.Sprintf("results/%s belongs to another study, %s.", word, other)
	case other.State == proposal.Over:
		n.Note = fmt.Sprintf("%s, but did not finish: %.12s.", subject, n.Hash)
	case n.Folder == "":
		n.Note = fmt.Sprintf("%s, but no results here: %.12s.", subject, n.Hash)
	case m.Results.Path != "": // the commands that take a folder name it by this flag
		n.Note = fmt.Sprintf("%s: --study %.12s.", subject, n.Hash)
	default:
		n.Note = fmt.Sprintf("%s: %.12s, in results/%s.", subject, n.Hash, n.Folder)
	}

	if m.Namesakes == nil {
		n.Note = fmt.Sprintf("Using %s. %s", m.Entry, n.Note)
	}
	m.Namesakes = append(m.Namesakes, n)
}

// copied returns the studies that only a folder knows, the oldest first.
func (c *Catalogue) copied() (entries []*Entry) {
	known := map[string]bool{"": true}
	for _, e := range c.Entries {
		known[e.Hash] = true
	}

	for _, name := range c.folders().Names {
		if f := c.folders().Named(name); !known[f.Study] {
			known[f.Study] = true
			entries = append(entries, c.entryOf(f))
		}
	}
	slices.SortStableFunc(entries, func(a, b *Entry) int { return a.Proposed.Compare(b.Proposed) })
	return entries
}

// entryOf describes a study by its folder alone. It returns nil for no folder.
func (c *Catalogue) entryOf(f resultdir.Folder) *Entry {
	e := &Entry{Hash: f.Study, Name: cmp.Or(f.Name, f.Base()), Proposed: f.Asked, State: proposal.Finished, Catalogue: c}
	switch {
	case f.Path == "":
		return nil
	case f.Why != "":
		e.State = proposal.Over
	case f.Partial:
		e.State = proposal.Running
	}
	return e
}

// folderOrCopy returns a study's own folder or, if somebody has renamed that, any with its results.
func (c *Catalogue) folderOrCopy(e *Entry) resultdir.Folder {
	if own := e.Folder(); own.Path != "" {
		return own
	}
	for _, name := range c.folders().Names {
		if f := c.folders().Named(name); f.Study == e.Hash {
			return f
		}
	}
	return resultdir.Folder{}
}

func (c *Catalogue) unknown(word string, mode Mode) error {
	if mode != Folder {
		var names []string
		for _, e := range c.Entries {
			names = append(names, e.Name)
		}
		return fmt.Errorf("no study %q%s", word, strict.DidYouMean(word, names))
	}

	names := c.folders().Names
	if names == nil {
		return fmt.Errorf("no finished study %q: there is none yet", word)
	}
	return fmt.Errorf("no finished study %q; there are %s%s", word, strings.Join(names, ", "), strict.DidYouMean(word, names))
}

func ambiguous(name string, open []*Entry) error {
	var choices []string
	for _, e := range open {
		choice := fmt.Sprintf("%.12s", e.Hash)
		if e.Study != nil {
			choice += " of " + e.Roster.Name(e.Study.By)
		}
		choices = append(choices, choice)
	}
	return fmt.Errorf("several studies are called %s. In place of the name, give the hash of the one you mean: %s", name,
		strings.Join(choices, ", "))
}

func filter(entries []*Entry, keep func(*Entry) bool) (kept []*Entry) {
	for _, e := range entries {
		if keep(e) {
			kept = append(kept, e)
		}
	}
	return kept
}

func last(entries []*Entry) *Entry {
	if len(entries) == 0 {
		return nil
	}
	return entries[len(entries)-1]
}
