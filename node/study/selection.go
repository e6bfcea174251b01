package study

import "fmt"

// Keeping the model of the fullest set adds to the state that hospitals share, so the study's text has to ask for it. A study without the
// key selection has the votes alone, and [Complete] writes the key into new studies.

// Values of the key selection.
const (
	SelectionFullest = "fullest" // the best model that the largest set of hospitals has tested, if that set was together for long enough
	SelectionVotes   = "votes"
)

// checkCurveKey refuses a value other than the two that the key selection or stopping has, and the key in a study without a learning curve.
func (s *Study) checkCurveKey(key, value, one, other string) error {
	if value == "" {
		return nil
	}

	line := max(1, s.lineOf(key))
	if value != one && value != other {
		return fmt.Errorf("line %d: %s = %q is unknown: write %q or %q", line, key, value, one, other)
	}
	if !s.HasCurve() {
		return fmt.Errorf("line %d: %s needs a learning curve: a [program], or nnet without reveal", line, key)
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
