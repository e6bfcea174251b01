// Package catalogue lists the studies of a home, and says which of them a typed word means.
//
// A catalogue is derived from the books of all rosters, the folders of results and the audit record, and stores nothing. Build one for
// each request, with [New] in the node and [Read] in a command. Resolve a word once, by [Catalogue.Find], and pass the hash on.
package catalogue

import (
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"consilium/internal/base/durable"
	"consilium/internal/base/words"
	"consilium/model/table"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/record"
	"consilium/node/results/resultdir"
	"consilium/node/roster"
	"consilium/node/study"
	"consilium/node/study/noticelog"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// Catalogue holds the studies of a home at one moment. It reads the folders and the record on demand, and at most once. It is not safe
// for concurrent use.
type Catalogue struct {
	Entries []*Entry // the oldest first

	home    string
	folders func() *resultdir.Index
	record  func() (*Record, error)
	outline func() (*Record, error)
}

// Epoch is the time under one roster.
type Epoch struct {
	Roster  *roster.Roster
	Self    protocol.Party // this hospital's number in that roster
	Earlier bool           // another roster has replaced it
}

// Entry is one study.
type Entry struct {
	Hash     string // empty for the folder of a study that was run by hand
	Name     string
	Proposed time.Time
	State    proposal.State

	// Study and Epoch are zero if the home has only a folder. Only the owner of the book may read the study's statements.
	Study *proposal.Study
	Epoch

	Catalogue *Catalogue // that lists it
}

// New returns a catalogue of the given studies. Without any, it still finds folders and reads the record.
func New(home string, entries ...*Entry) *Catalogue {
	c := &Catalogue{
		Entries: entries,
		home:    home,
		folders: sync.OnceValue(func() *resultdir.Index { return resultdir.Scan(home) }),
		record:  sync.OnceValues(func() (*Record, error) { return groupByStudy(record.Read(home)) }),
		outline: sync.OnceValues(func() (*Record, error) { return groupByStudy(record.CachedOutline(home)) }),
	}
	for _, e := range entries {
		e.Catalogue = c
	}
	return c
}

// Read returns the catalogue of a home, whose node need not run. It lacks the drafts.
func Read(home string) (*Catalogue, error) {
	present, err := roster.Read(filepath.Join(home, node.RosterFile))
	if err != nil {
		return nil, err
	}
	id, err := identity.Load(home)
	if err != nil {
		return nil, err
	}

	var entries []*Entry
	for members := present; members != nil; members = members.Settled().Before {
		self, wasMember := members.Find(id.Public())
		if !wasMember {
			continue
		}

		book, err := noticelog.Read(home, members)
		if err != nil {
			return nil, err
		}
		epoch := Epoch{Roster: members.Settled(), Self: self, Earlier: members != present}
		entries = append(epoch.Entries(book.Studies()...), entries...)
	}
	return New(home, entries...), nil
}

// Entries returns the entries of some studies of an epoch. A change of roster ends the open ones, and alters nothing else.
func (e Epoch) Entries(studies ...*proposal.Study) (all []*Entry) {
	for _, p := range studies {
		entry := &Entry{Hash: p.ID.String(), Name: p.Name, Proposed: p.Proposal.Time, State: p.State(), Study: p, Epoch: e}
		if e.Earlier && !entry.State.Closed() {
			entry.State = proposal.Over
		}
		all = append(all, entry)
	}
	return all
}

// Members returns the federation from this hospital's point of view, for the description of a study.
func (e Epoch) Members() study.Members {
	m := study.Members{Self: words.Name(e.Roster.Name(e.Self)), Thresholds: e.Roster.Thresholds()}
	for i, member := range e.Roster.Members {
		if protocol.Party(i+1) != e.Self {
			m.Others = append(m.Others, words.Name(member.Name))
		}
	}

	if key, err := e.Roster.PaillierKey(); err == nil && key != nil {
		m.KeyHolders = key.Holders()
		m.KeyBits = key.Bits()
		m.DealtKey = !e.Roster.JointKey
		m.TestKey = e.Roster.HasTestKey()
	}
	return m
}

// Folder returns the folder of the study's results, complete or not.
func (e *Entry) Folder() resultdir.Folder { return e.Catalogue.folders().Of(e.Name, e.Hash) }

// String identifies the study for people, as in "risk of 3 March 2026 (eda3f41d90a8)".
func (e *Entry) String() string {
	if e.Hash == "" {
		return "results/" + e.Name
	}
	return fmt.Sprintf("%s of %s (%.12s)", e.Name, e.Proposed.Format("2 January 2006"), e.Hash)
}

// LatestDictionary returns the dictionary of the latest study that this hospital approved and did not withdraw from. Drafts and
// other hospitals' proposals do not count, because no person here has accepted their definitions. Nor does a dictionary without
// ranges, which only a network with adaptive = TRUE can use.
func (c *Catalogue) LatestDictionary() []byte {
	return c.LatestApproved(func(e *Entry) bool { return !LacksRanges(e.Study.Spec.Variables()) }).Dictionary()
}

// Dictionary returns the text of the study's dictionary. It returns nil for a study without one, and if e is nil.
func (e *Entry) Dictionary() []byte {
	if e == nil {
		return nil
	}
	return e.Study.Proposal.Files[e.Study.Spec.Dictionary]
}

// LacksRanges reports whether a dictionary stems from the draft for adaptive = TRUE, which may have no number at all. d may be nil.
func LacksRanges(d *table.Dictionary) bool {
	lacksRange := func(v table.Variable) bool { return v.Range == table.NoRange }
	return d != nil && (slices.Equal(d.Missing, table.FixedMissing) || slices.ContainsFunc(d.Variables, lacksRange))
}

// LatestApproved returns the latest study that has a dictionary, has this hospital's standing approval, and counts, or else nil.
func (c *Catalogue) LatestApproved(counts func(*Entry) bool) *Entry {
	for _, e := range slices.Backward(c.Entries) {
		mine := e.Study.Said(e.Self)
		// A rejection with Follows came from the node, so the approval of the person still stands.
		if e.Dictionary() != nil && mine != nil && mine.Approved() && (mine.Stage != proposal.No || mine.Follows) && counts(e) {
			return e
		}
	}
	return nil
}

// Provenance says what a study rests on at this hospital. Nothing in it reaches a peer.
type Provenance struct {
	Entry *Entry `json:"-"`

	Table    string   `json:"table,omitempty"`    // the version that the study reads
	Stale    string   `json:"stale,omitempty"`    // a warning that the export has changed since that version
	Replaced string   `json:"replaced,omitempty"` // that it is not the version that was approved here
	Start    string   `json:"start,omitempty"`    // the study whose model it starts from
	Changes  []string `json:"changes,omitempty"`  // since the study, if it is returned for a repeated request

	ReadsAt string   `json:"reads_at,omitempty"` // where the program finds the folder that this hospital has to name
	Folder  []string `json:"folder,omitempty"`   // sentences on that folder

	FolderSize string   `json:"folder_size,omitempty"` // a sentence on that folder, once it is named
	Obstacles  []string `json:"obstacles,omitempty"`   // what would keep the program from starting here, each with its remedy
	Archives   string   `json:"archives,omitempty"`    // sentences on what every program in this hospital's sandbox can read

	OnShown func() error `json:"-"` // records those archives; nil where no program runs

	Short string `json:"short,omitempty"` // the first screen of the approval text
}

// NoteShown records that a person has seen the archives. On a full disk a study can still be read.
func (p *Provenance) NoteShown() error {
	if p.OnShown == nil {
		return nil
	}
	if err := p.OnShown(); !durable.IsFull(err) {
		return err
	}
	return nil
}
