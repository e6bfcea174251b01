package noticelog

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"consilium/node/record"
	"consilium/node/roster"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// Releases up to 0.7.0 left half a line behind when the disk was full, and appended the next notice to it. They also kept the unwritten
// notice in memory and passed it on, so the peers may hold a notice of this hospital that its own file lacks.

// noticeStart begins every encoded notice. It occurs nowhere else in one, because JSON escapes the quotes in strings.
const noticeStart = `{"by":`

// fragment is a piece of the file that is not a notice.
type fragment struct {
	text []byte
	next int // the index of the intact notice that follows it
}

// salvage splits a file into the notices that can be decoded, which it does not verify, and the fragments between them.
func salvage(text []byte) (notices []*proposal.Notice, fragments []fragment) {
	for line := range bytes.Lines(text) {
		for line = bytes.TrimSuffix(line, []byte("\n")); len(line) > 0; {
			piece := firstPiece(line)
			line = line[len(piece):]
			if n, err := proposal.Decode(piece); err == nil {
				notices = append(notices, &n)
			} else {
				fragments = append(fragments, fragment{piece, len(notices)})
			}
		}
	}
	return notices, fragments
}

// firstPiece returns the notice or the fragment with which a line begins.
func firstPiece(line []byte) []byte {
	if next := bytes.Index(line[1:], []byte(noticeStart)); next >= 0 {
		line = line[:1+next]
	}

	// A fragment that follows a whole notice may be shorter than noticeStart.
	if length, err := valueLength(line); err == nil {
		return line[:length]
	}
	return line
}

// valueLength returns the length of the JSON value at the start of data. The error is io.ErrUnexpectedEOF if the value is cut short.
func valueLength(data []byte) (int64, error) {
	decoder := json.NewDecoder(bytes.NewReader(data))
	err := decoder.Decode(new(json.RawMessage))
	return decoder.InputOffset(), err
}

// mayBeOwn reports whether a fragment is anything but the beginning of another hospital's notice.
func (f fragment) mayBeOwn(self protocol.Party) bool {
	var by protocol.Party
	_, unnamed := fmt.Sscanf(string(f.text), noticeStart+"%d,", &by)
	_, err := valueLength(f.text)
	return unnamed != nil || by == self || !errors.Is(err, io.ErrUnexpectedEOF)
}

// mayBeUnsynced reports whether a fragment is what a power cut leaves of the last append, given all intact notices of its file. Nobody
// has acted on such an append.
//
// A hospital appends each of its own notices alone, and those of its peers in batches. The disk may have taken the end of a batch and
// not its beginning, which then reads as zeros.
func (f fragment) mayBeUnsynced(notices []*proposal.Notice, self protocol.Party) bool {
	later := notices[f.next:]
	isOwn := func(n *proposal.Notice) bool { return n.By == self }
	return len(later) == 0 || slices.Contains(f.text, 0) && !slices.ContainsFunc(later, isOwn)
}

// lacksRecorded reports whether the audit record has a proposal or a statement of this hospital under a roster that the log lacks. The
// record is written before a decision's notice, so it shows a loss that has left no fragment, or one that looks like a power cut.
func (l *Log) lacksRecorded(home string, r *roster.Roster, self protocol.Party) bool {
	events, err := record.Read(home)
	if err != nil {
		return true
	}
	events = eventsUnder(r, events)

	held := map[string]bool{}
	for _, study := range l.Book.Studies() {
		held[study.ID.String()] = true
	}
	stages := map[string]proposal.Stage{} // the latest, by study
	for _, n := range l.notices() {
		if n.By == self && n.Statement != nil {
			stages[n.Statement.Study.String()] = n.Statement.Stage
		}
	}

	expected := expectedStudies(events, held)
	for _, e := range events {
		isOwn := e.Hospital == r.Name(self) || e.Kind == record.Began // only this hospital's starts are recorded, without its name
		switch stage := stages[e.Hash]; {
		case !isOwn || !expected[e.Hash]:
		case e.Kind == record.Asked && !held[e.Hash],
			e.Kind == record.Answered && stage == "",
			e.Kind == record.Answered && e.Answer == "no" && stage != proposal.No && stage != proposal.Ended,
			e.Kind == record.Began && (stage == "" || stage == proposal.Yes),
			e.Kind == record.Ended && stage != proposal.Ended:
			return true
		}
	}
	return false
}

// eventsUnder returns the events that a node has recorded while it ran under a roster, without the proposals that it has
// fetched from earlier ones.
func eventsUnder(r *roster.Roster, events []record.Event) (under []record.Event) {
	hash := r.Hash().String()
	inEpoch := false
	for _, e := range events {
		if e.Kind == record.Started {
			inEpoch = e.Roster == hash
		}
		if inEpoch && (e.Roster == "" || e.Roster == hash) {
			under = append(under, e)
		}
	}
	return under
}

// expectedStudies returns the studies that an undamaged book would have, given those that this one holds. The record also names studies
// without notices: rejected drafts, studies that were run by hand, and proposals that were replaced before a person elsewhere answered.
func expectedStudies(events []record.Event, held map[string]bool) map[string]bool {
	expected := maps.Clone(held)

	proposers := map[string]string{} // by study
	for _, e := range events {
		switch by, isProposed := proposers[e.Hash]; {
		case e.Kind == record.Asked:
			proposers[e.Hash] = e.Hospital
		case e.Kind == record.Answered && isProposed && e.Hospital != by && !e.Follows:
			expected[e.Hash] = true
		}
	}

	// Only a later proposal of the same hospital can have replaced a study.
	hasLater := map[string]bool{}
	for _, e := range slices.Backward(events) {
		if e.Kind == record.Asked && !hasLater[e.Hospital] {
			expected[e.Hash] = true
			hasLater[e.Hospital] = held[e.Hash]
		}
	}
	return expected
}
