package books

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"consilium/node/proposal"
	"consilium/node/record"
	"consilium/node/roster"
	"consilium/protocol"
)

// Releases up to 0.7.0 left half a line behind when the disk was full, and appended the next notice to it. They also kept the unwritten
// notice in memory and passed it on, so the peers may hold a notice of this hospital that its own file lacks.

// noticeStart begins every encoded notice. It occurs nowhere else in one, because JSON escapes the quotes in strings.
const noticeStart = `{"by":`

// salvage splits a file into the notices that can be decoded, which it does not verify, and the fragments between them.
func salvage(text []byte) (notices []*proposal.Notice, fragments [][]byte) {
	for line := range bytes.Lines(text) {
		for line = bytes.TrimSuffix(line, []byte("\n")); len(line) > 0; {
			piece := firstPiece(line)
			line = line[len(piece):]
			if n, err := proposal.Decode(piece); err == nil {
				notices = append(notices, &n)
			} else {
				fragments = append(fragments, piece)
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
func mayBeOwn(fragment []byte, self protocol.Party) bool {
	var by protocol.Party
	_, unnamed := fmt.Sscanf(string(fragment), noticeStart+"%d,", &by)
	_, err := valueLength(fragment)
	return unnamed != nil || by == self || !errors.Is(err, io.ErrUnexpectedEOF)
}

// lacksRecorded reports whether the audit record has a proposal or a statement of this hospital under a roster that the log lacks. A
// write that failed at its first byte has left no fragment, but the record was written before it.
func (l *Log) lacksRecorded(home string, r *roster.Roster, self protocol.Party) bool {
	events, err := record.Read(home)
	if err != nil {
		return true
	}

	proposed := map[string]bool{}
	for _, study := range l.Book.Studies() {
		proposed[study.ID.String()] = true
	}
	stages := map[string]proposal.Stage{} // the latest, by study
	for _, n := range l.notices() {
		if n.By == self && n.Statement != nil {
			stages[n.Statement.Study.String()] = n.Statement.Stage
		}
	}

	hash := r.Hash().String()
	inEpoch := false
	for _, e := range events {
		switch stage := stages[e.Hash]; {
		case e.Kind == record.Started:
			inEpoch = e.Roster == hash
		case !inEpoch || e.Hospital != r.Name(self):
		case e.Kind == record.Asked && !proposed[e.Hash],
			e.Kind == record.Answered && stage == "",
			e.Kind == record.Answered && e.Answer == "no" && stage != proposal.No && stage != proposal.Ended,
			e.Kind == record.Ended && stage != proposal.Ended:
			return true
		}
	}
	return false
}
