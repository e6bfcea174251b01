package job

import (
	"errors"
	"maps"
	"slices"
	"time"

	"consilium/node/record"
	"consilium/node/store"
)

// refusalInterval is the least time between two lines about one member's refused messages.
const refusalInterval = time.Hour

// Incidents records restores, evidence and refused messages. A peer chooses how often it misbehaves, so evidence gets one line for each
// member and study, and refusals are counted. What could not be written is tried again in the next call. It is not safe for concurrent use.
type Incidents struct {
	home     string
	record   *record.Record
	refusals func() map[string]int // by member, since the node started

	// These say what the record has.
	restored time.Time
	proofs   []store.EvidenceFile
	refused  map[string]tally
}

// tally says how many of a member's refused messages have been recorded, and when the last were.
type tally struct {
	count int
	at    time.Time
}

// StudyFinder returns the name and the hash by which the record knows the study with an [store.StudyKey], or empty strings.
type StudyFinder func(key string) (name, hash string)

// NewIncidents continues a home's record, which has the events past.
func NewIncidents(home string, r *record.Record, past []record.Event, refusals func() map[string]int) *Incidents {
	x := &Incidents{home: home, record: r, refusals: refusals, refused: map[string]tally{}}
	for _, e := range past {
		switch e.Kind {
		case record.Restored:
			x.restored = e.Time
		case record.Evidence:
			if f, ok := store.ParseEvidenceName(e.What); ok {
				x.proofs = append(x.proofs, f)
			}
		}
	}
	return x
}

// NoteRestore records the home's latest restore once. A node calls it before it writes anything else, so that the line marks the gap.
func (x *Incidents) NoteRestore() error {
	at, found := store.LatestRestore(x.home)
	if !found || at.Equal(x.restored) {
		return nil
	}

	if err := x.record.Append(record.Event{Kind: record.Restored, Time: at}); err != nil {
		return err
	}
	x.restored = at
	return nil
}

// Update records new evidence, and the refusals whose line is due.
func (x *Incidents) Update(find StudyFinder) error {
	return errors.Join(x.noteEvidence(find), x.noteRefusals(refusalInterval))
}

// Flush is Update for a node that stops, and so cannot put any line off.
func (x *Incidents) Flush(find StudyFinder) error {
	return errors.Join(x.noteEvidence(find), x.noteRefusals(0))
}

func (x *Incidents) noteEvidence(find StudyFinder) error {
	for _, f := range store.ListEvidence(x.home) {
		if slices.ContainsFunc(x.proofs, f.SameCase) {
			continue
		}

		e := record.Event{Kind: record.Evidence, Hospital: f.Hospital, Round: &f.Round, What: f.Name()}
		e.Study, e.Hash = find(f.Study)
		if err := x.record.Append(e); err != nil {
			return err
		}
		x.proofs = append(x.proofs, f)
	}
	return nil
}

// noteRefusals leaves the reasons to the log, because they can quote what the peer has sent.
func (x *Incidents) noteRefusals(interval time.Duration) error {
	counts := x.refusals()
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		last := x.refused[name]
		if counts[name] == last.count || time.Since(last.at) < interval {
			continue
		}

		if err := x.record.Append(record.Event{Kind: record.Refused, Hospital: name, Count: counts[name] - last.count}); err != nil {
			return err
		}
		x.refused[name] = tally{count: counts[name], at: time.Now()}
	}
	return nil
}
