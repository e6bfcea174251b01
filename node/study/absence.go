package study

import "fmt"

// The keys stopping and carry say how a training treats absent hospitals. Like selection, both change the state that hospitals share,
// so a stored study without them does without, and [Complete] writes them into new studies.

// Values of the key stopping.
const (
	stoppingAll     = "all"     // patience must run out at every hospital: see curve.Rule.ForAll
	stoppingPresent = "present" // every evaluation counts, whoever took part
)

func (s *Study) carries() bool { return s.Carry != nil && *s.Carry }

// checkCarry refuses carry = true where it would have no effect.
func (s *Study) checkCarry() error {
	if !s.carries() || s.Kind() == Questions && s.Questions().CanCarry() {
		return nil
	}
	return fmt.Errorf("line %d: carry = true needs an nnet with hidden layers, trained by adam at a rate of at most 0.01 or by sgd at a "+
		"rate of at most 0.1, without local steps, reveal or [privacy], or any nnet trained by carried-lbfgs: leave the key out",
		max(1, s.lineOf("carry")))
}
