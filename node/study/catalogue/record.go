package catalogue

import (
	"cmp"
	"slices"

	"consilium/node/record"
	"consilium/node/study/proposal"
)

// Record is the audit record, grouped by study. Unlike the books it also knows the studies that were run by hand.
type Record struct {
	Events  []record.Event
	Studies []*History // in the order of their first events

	byHash map[string]*History
}

// History holds the events of one study.
type History struct {
	Hash   string
	Name   string
	Events []record.Event
}

// Record returns the home's audit record. After an error it has the events before the damage.
func (c *Catalogue) Record() (*Record, error) { return c.record() }

// Outline is Record without the single rounds: see [consilium/node/record.CachedOutline].
func (c *Catalogue) Outline() (*Record, error) { return c.outline() }

func groupByStudy(events []record.Event, err error) (*Record, error) {
	r := &Record{Events: events, byHash: map[string]*History{}}
	for _, e := range events {
		if e.Study == "" || e.Hash == "" || e.Kind == record.Exported {
			continue
		}

		h := r.byHash[e.Hash]
		if h == nil {
			h = &History{Hash: e.Hash, Name: e.Study}
			r.byHash[e.Hash] = h
			r.Studies = append(r.Studies, h)
		}
		h.Events = append(h.Events, e)
	}
	return r, err
}

// History returns the study's events in outline. There are none of a draft, and a restored home may have lost some.
func (e *Entry) History() *History {
	r, _ := e.Catalogue.Outline() // `record verify` reports damage
	return r.Of(e)
}

// Of returns the events of a study.
func (r *Record) Of(e *Entry) *History {
	return cmp.Or(r.byHash[e.Hash], &History{Hash: e.Hash, Name: e.Name})
}

// Last returns the study's latest event of a kind, or the zero value.
func (h *History) Last(kind record.Kind) record.Event {
	for _, e := range slices.Backward(h.Events) {
		if e.Kind == kind {
			return e
		}
	}
	return record.Event{}
}

// Approval returns this hospital's latest approval that names its table, or the zero value.
func (h *History) Approval() record.Event {
	for _, e := range slices.Backward(h.Events) {
		if e.Kind == record.Answered && e.Counts != nil { // only this hospital's approvals have them
			return e
		}
	}
	return record.Event{}
}

// Has reports whether the study has an event of a kind.
func (h *History) Has(kind record.Kind) bool { return h.Last(kind).Kind == kind }

// FindRecorded is Find among the studies of the record, where a name means the latest. It returns nil if there is no such study.
func (c *Catalogue) FindRecorded(word string) (*History, error) {
	r, err := c.Record()
	if err != nil {
		return nil, err
	}

	recorded := &Catalogue{folders: c.folders}
	for _, h := range r.Studies {
		recorded.Entries = append(recorded.Entries, &Entry{Hash: h.Hash, Name: h.Name, Catalogue: recorded, State: proposal.Over})
	}
	if m, err := recorded.Find(word, Current); err == nil {
		return r.byHash[m.Hash], nil
	}
	return nil, nil
}
