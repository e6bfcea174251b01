package study

import "cmp"

// Kind is one of the five kinds of study.
type Kind string

// The kinds of study.
const (
	Task              Kind = "task"                // a task, by sums
	Questions         Kind = "questions"           // answers by sums
	Program           Kind = "program"             // written by the hospitals
	TaskOnShares      Kind = "task on shares"      // scheme spdz
	QuestionsOnShares Kind = "questions on shares" // with reveal
)

// Computations numbers what hospitals exchange in each kind of study. Hospitals with different numbers do not compute a study of that kind
// together. Raise the number whenever a study, a pack or a message gains something that the last release cannot read.
var Computations = map[Kind]int{
	Task:              8,
	Questions:         8,
	Program:           8,
	TaskOnShares:      8,
	QuestionsOnShares: 8,
}

// ComputedSince is the first release with all these numbers. Members announce their numbers when they connect, so it serves only to name
// an older one that may be offline.
const ComputedSince = "0.20.0"

// Kind returns the kind of study, which follows from the keys that it sets. What differs between the kinds is in kind.go and in
// node/job.
func (s *Study) Kind() Kind {
	asks := s.Dictionary != "" || s.Population != "" || s.Complete != nil || s.Analysis != nil
	switch {
	case s.External != nil:
		return Program
	case asks && s.Reveal != "":
		return QuestionsOnShares
	case asks:
		return Questions
	case s.Scheme == SchemeShares:
		return TaskOnShares
	}
	return Task
}

// OnShares reports whether hospitals compute on secret shares, and reveal no sums.
func (k Kind) OnShares() bool { return k == TaskOnShares || k == QuestionsOnShares }

// SharesRecords reports whether patients' records leave the hospitals, split into secret shares.
func (s *Study) SharesRecords() bool {
	return s.Kind() == TaskOnShares || s.Asks() && s.Questions().SharesRecords()
}

// Computation returns this release's number for the kind.
func (k Kind) Computation() int { return Computations[k] }

// IsFromEarlierRelease reports whether a stored study was written under a lower number than this release's, or under none.
func (s *Study) IsFromEarlierRelease() bool { return s.Computation < s.Kind().Computation() }

// Retired returns why this release cannot compute a stored study as it was approved, or nil.
func (s *Study) Retired() error {
	if !s.Asks() {
		return nil
	}
	return cmp.Or(s.Refusal(), s.Questions().Retired())
}
