package catalogue

import (
	"bytes"
	"fmt"

	"consilium/node"
	"consilium/node/store/studyfiles"
	"consilium/node/study"
	"consilium/node/study/defaults"
	"consilium/node/study/proposal"
)

// A repeated request returns its stored study, whatever has happened to tables or members since. A proposer cannot see the other
// hospitals' tables, and only Request.Again may spend a privacy budget twice. The node and the command line both decide here.

// Request says which stored studies a proposer accepts in place of a new one.
type Request struct {
	Ask   bool // any that this hospital takes part in, and not only those that have spent a privacy budget
	Again bool // none that has finished
}

// Answers reports whether the study would answer a request with the same files.
func (e *Entry) Answers(r Request) bool {
	finished := e.State == proposal.Finished
	switch {
	case e.State == proposal.Over, finished && r.Again:
		return false
	case finished && e.Study.Spec.Privacy != nil && e.Study.MayRead(e.Self): // its budget is spent, even if its results were deleted
		return true
	case !r.Ask && (finished || !e.Study.Spec.IsFromEarlierRelease()), // the node knows its own open proposals by their completed files
		studyfiles.IsDeleted(node.StudyDir(e.Catalogue.home, e.Study.Hash)):
		return false
	}

	// A node that has declined by itself before the start has left the decision open.
	if said := e.Study.Said(e.Self); said == nil || said.Follows && !said.Begun {
		return !finished
	}
	return e.Study.Approved().Has(e.Self)
}

// HasStudyFile reports whether the study's file is the written one, apart from the defaults that a node adds.
func (e *Entry) HasStudyFile(written []byte) bool {
	stored := e.Study.Proposal.Files[proposal.StudyFile]
	if defaults.IsProposalOf(stored, written) {
		return true
	}
	if spec := e.Study.Spec; spec.Privacy == nil || spec.Kind() != study.Program {
		return false
	}

	// A private program has further defaults, which depend on its pack and on the roster.
	read := func(name string) ([]byte, error) { return e.Study.Proposal.Files[name], nil }
	spec, err := study.Parse(written, read)
	if err == nil {
		spec, err = study.Complete(spec, study.Federation{Thresholds: e.Roster.Thresholds()}, read)
	}
	if err != nil { // so it was never proposed with the stored files
		return false
	}
	number := fmt.Appendf(nil, "computation = %d\n", spec.Computation)
	return defaults.IsProposalOf(stored, bytes.Replace(spec.Text(), number, nil, 1))
}

// SpendsAgain ends the lines of an approval text on the studies that a private one repeats. The proposer's command warns if it finds it.
const SpendsAgain = "Asking again draws new noise, and each hospital with patients pays for it again."
