package record

import (
	"fmt"
	"slices"
)

// Kind says what happened.
type Kind = Kind

// The kinds of event. Events of a study have its name and hash.
const (
	Started  Kind = "started"  // the node: Program, Settings, Roster
	Stopped  Kind = "stopped"  // the node, by itself or by a person
	Asked    Kind = "asked"    // a study was proposed: Hospital, Person, Purpose; if it arrives late, also its Roster or a Reason
	Answered Kind = "answered" // by Hospital and Person: Answer, Reason, Shown; of its own yes also Table, Rows, Counts
	Lifted   Kind = "lifted"   // a disclosure rule of this hospital or its hold on a program, What, was switched off by Person, for Reason
	Began    Kind = "began"    // a study: Table, Rows, RowsUsed, Counts, Columns
	Cost     Kind = "cost"     // a study with noise may begin: Rho for each patient
	Round    Kind = "round"    // numbers left: Round, Included, What, Values, Sent
	Ended    Kind = "ended"    // a study: Result, or the Reason why there is none
	Missing  Kind = "missing"  // Hospital was offline; no node writes it, since each Round lists who was included
	Refused  Kind = "refused"  // Count messages of Hospital, since the previous such line
	Evidence Kind = "evidence" // Hospital signed a message that no honest hospital signs; What names the file with the proof
	Exported Kind = "exported" // a person exported a receipt
	Removed  Kind = "removed"  // Person deleted the snapshot Table, or the files and results of Study
	Page     Kind = "page"     // Person opened the page, or was refused for Reason
	Torn     Kind = "torn"     // a power cut left half a line, which was cut off
)

var kinds = []Kind{
	Started, Stopped, Asked, Answered, Lifted, Began, Cost, Round, Ended, Missing, Refused, Evidence, Exported, Removed, Page, Torn,
	Adopted, Restored, Members,
}

// Event is one line of the record. It never contains a cell of a table, an update or a key. A caller that copies an error into
// Reason has to make sure that the error quotes none. Append shortens each text to one printable line of at most 200 characters.
type Event Event

// Sampled describes Gaussian sums over Poisson samples of the patients, from which their curve of Rényi differential privacy follows.
type Sampled = Sampled

// encode makes an event's line, with its line break.
func (e Event) encode(previous string) (line []byte, hash string, err error) {
	if !slices.Contains(kinds, e.Kind) {
		return nil, "", fmt.Errorf("the record has no event %q", e.Kind)
	}
	return Event(e).Encode(previous)
}

// Line makes a text one printable line of at most 200 characters. A character that cannot be shown becomes a space, and an
// ellipsis marks a cut.
func Line(text string) string { return Line(text) }
