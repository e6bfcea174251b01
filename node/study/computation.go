package study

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

// Computations numbers the messages that hospitals exchange in each kind of study. Raise the number when a release changes them.
// Hospitals with different numbers do not compute a study of that kind together.
var Computations = map[Kind]int{
	Task:              3, // since 0.5.0
	Questions:         5, // since 0.5.0
	Program:           4, // since 0.5.0
	TaskOnShares:      2, // since 0.2.0
	QuestionsOnShares: 5, // since 0.5.0
}

// FirstComputation is the number of every kind in release 0.1.0, which does not announce its numbers.
const FirstComputation = 1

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

// Computation returns the number of the messages that hospitals exchange in this study.
func (s *Study) Computation() int { return Computations[s.Kind()] }
