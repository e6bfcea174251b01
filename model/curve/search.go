package curve

import "slices"

// Evaluation is a model's joint figure by the rule's metric.
type Evaluation struct {
	Round int // of training, that led to the model
	Value float64
	Set   []int // the hospitals whose test examples it covers, by ascending number; nil if they are unknown
}

// Search is the state of model selection. The zero value has seen no evaluation.
//
// While a hospital is away, its test examples are, too, and the joint figure jumps although the model has not changed. Summing the
// best model's figure again over the new set would reveal that hospital's own figure as a difference. So two models with different
// sets are compared by a vote (vote.go), and by their joint figures only where no vote can be held.
type Search struct {
	Best    Evaluation
	Since   int // comparisons that the best model has won
	Votes   int // comparisons that a vote has decided
	Unequal int // comparisons that joint figures over different sets have decided

	evaluations int // with or without a figure
	skipped     int // the latest of them that had none

	evidence evidence // empty unless the rule is ForAll and has patience
}

// NeedsVote reports whether a candidate and the best model were evaluated over different sets.
func (s Search) NeedsVote(candidate Evaluation) bool {
	return s.evaluations > 0 && candidate.Set != nil && !slices.Equal(candidate.Set, s.Best.Set)
}

// Judge compares a candidate with the best model so far, and reports whether it replaces that one. The tally decides if it has
// voters, and otherwise the joint figures do. A tie keeps the best model.
func (r Rule) Judge(s *Search, candidate Evaluation, tally Tally) (wins bool) {
	switch {
	case s.evaluations == 0:
		wins = true
	case tally.Voters > 0:
		s.Votes++
		wins = tally.Margin > 0
	default:
		if s.NeedsVote(candidate) {
			s.Unequal++
		}
		wins = r.Better(candidate.Value, s.Best.Value)
	}

	r.count(s, candidate, wins)
	return wins
}

// Prefer is Judge for a candidate that replaces the best model without a comparison.
func (r Rule) Prefer(s *Search, candidate Evaluation) { r.count(s, candidate, true) }

// count adds a candidate that has won or lost to the search.
func (r Rule) count(s *Search, candidate Evaluation, wins bool) {
	s.evaluations++
	s.skipped = 0
	s.Since++
	if wins {
		s.Best = candidate
		s.Since = 0
	}
	if r.ForAll && r.Patience > 0 {
		r.weigh(&s.evidence, candidate, wins)
	}
}

// Skip counts an evaluation that has no figure, because too few of the hospitals that were present had one.
func (s *Search) Skip() {
	// Before the first figure nothing is counted, because evaluations == 0 tells Judge that there is no best model yet.
	if s.evaluations > 0 {
		s.evaluations++
		s.skipped++
	}
}

// IsStale reports whether the later half of the evaluations had no figure. The search has then seen too little of the training, and
// the result is the last model.
func (s Search) IsStale() bool { return 2*s.skipped > s.evaluations }

// Indices of the numbers that encode a search. The set of the best model and the evidence follow them. No release before 0.5.0
// has stored so many.
const (
	atRound = iota
	atSince
	atValue
	atEvaluations
	atSkipped
	atVotes
	atUnequal
	atSetSize
	atSet
)

// Numbers encodes a search for the state that hospitals share. The first number is the best round.
func (s Search) Numbers() []float64 {
	numbers := []float64{
		atRound: float64(s.Best.Round), atSince: float64(s.Since), atValue: s.Best.Value,
		atEvaluations: float64(s.evaluations), atSkipped: float64(s.skipped),
		atVotes: float64(s.Votes), atUnequal: float64(s.Unequal), atSetSize: float64(len(s.Best.Set)),
	}
	return s.evidence.appendTo(AppendSet(numbers, s.Best.Set))
}

// SearchOf decodes Numbers, and the search of release 0.4.0. Anything else is a search that has not begun: see [Rule.Resume].
func SearchOf(n []float64) Search {
	if len(n) < atSet || !(n[atSetSize] >= 0 && n[atSetSize] <= float64(len(n)-atSet)) {
		return searchOf040(n)
	}

	atEvidence := atSet + int(n[atSetSize])
	return Search{
		Best:  Evaluation{Round: int(n[atRound]), Value: n[atValue], Set: SetOf(n[atSet:atEvidence])},
		Since: int(n[atSince]), Votes: int(n[atVotes]), Unequal: int(n[atUnequal]),
		evaluations: int(n[atEvaluations]), skipped: int(n[atSkipped]),
		evidence: evidenceOf(n[atEvidence:]),
	}
}

// AppendSet encodes a set of hospitals for a state, which holds only floats.
func AppendSet(numbers []float64, set []int) []float64 {
	for _, hospital := range set {
		numbers = append(numbers, float64(hospital))
	}
	return numbers
}

// SetOf decodes what AppendSet has appended.
func SetOf(numbers []float64) (set []int) {
	for _, hospital := range numbers {
		set = append(set, int(hospital))
	}
	return set
}
