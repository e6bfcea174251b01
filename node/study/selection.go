package study

import "fmt"

// Keeping the model of the fullest set adds to the state that hospitals share, so the study's text has to ask for it. A study without the
// key selection has the votes alone, and [Complete] writes the key into new studies.

// Values of the key selection.
const (
	SelectionFullest = "fullest" // the best model that the largest set of hospitals has tested, if that set was together for long enough
	SelectionVotes   = "votes"
)

// checkSelection refuses an unknown value of the key selection, and the key in a study that has no learning curve.
func (s *Study) checkSelection() error {
	if s.Selection == "" {
		return nil
	}

	line := max(1, s.lineOf("selection"))
	if s.Selection != SelectionFullest && s.Selection != SelectionVotes {
		return fmt.Errorf("line %d: selection = %q is unknown: write %q or %q", line, s.Selection, SelectionFullest, SelectionVotes)
	}
	if !s.HasCurve() {
		return fmt.Errorf("line %d: selection needs a learning curve: a [program], or nnet without reveal", line)
	}
	return nil
}

// DefaultsToFullest reports whether a new proposal of this study is to get [SelectionFullest]: a metric chooses its model, and it does
// not say how.
func (s *Study) DefaultsToFullest() bool {
	if s.Selection != "" || !s.HasCurve() {
		return false
	}
	if s.Kind() == Questions {
		return s.Questions().SelectsModel()
	}
	rule, err := s.selectionRule()
	return err == nil && rule.Metric != ""
}
