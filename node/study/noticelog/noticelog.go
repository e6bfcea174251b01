// Package noticelog stores the notices of a home, and says from them whether a study is over at this hospital or unfinished.
// A hospital stores its own notices before it acts on them, so the answers hold whether or not its node is running.
package noticelog

import (
	"path/filepath"

	"consilium/internal/base/durable"
	"consilium/node/roster"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// File returns the path of the notices that were made under a settled roster.
func File(home string, r *roster.Roster) string {
	return filepath.Join(home, "notices-"+r.Hash().Short()+".jsonl")
}

// Read returns the book of a roster's epoch. It is empty if the home has no notices of that epoch. It skips damaged lines, which
// the node repairs when it starts.
func Read(home string, r *roster.Roster) (*proposal.Book, error) {
	r = r.Settled()
	text, err := durable.ReadFile(File(home, r))
	if err != nil {
		return nil, err
	}

	notices, _ := salvage(text)
	book := proposal.NewBook(r.Thresholds(), r.Hash(), r.Keys())
	book.Restore(notices...)
	return book, nil
}

// IsOver reports whether a hospital will never compute a study again, because the notices record its end or the hospital has left it.
func IsOver(study *proposal.Study, self protocol.Party) bool {
	mine := study.Said(self)
	return study.State().Closed() || mine != nil && mine.Stage == proposal.No
}

// IsUnfinished reports whether other hospitals count on this one in a study: it has approved the study, somebody has begun it, and it
// is not over. That includes the time in which the node is off, reads its table, or waits to retry after a failure.
func IsUnfinished(study *proposal.Study, self protocol.Party) bool {
	return study.Approved().Has(self) && study.TakePart().Len() > 0 && !IsOver(study, self)
}
