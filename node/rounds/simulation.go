package rounds

import (
	"consilium/node/driver"
	"consilium/node/study"
	"consilium/protocol"
)

// RoundConfig returns the configuration under which nodes attempt this step after tries rounds without a sum. It lets a simulator run
// exactly their rounds. The caller adds the federation, the round's number and state, and what belongs to one hospital.
func (s Step) RoundConfig(of *study.Study, t protocol.Thresholds, tries int) protocol.Config {
	p := &part{Study: of}
	return p.description(t).Round(t, s.forDriver(), uint32(tries))
}

// Attempt returns an attempt at this step, for a [Contributor]. surplus is 0 or, in the first attempt, [Step.Surplus].
func (s Step) Attempt(round uint64, state []byte, surplus int) driver.Attempt {
	return driver.Attempt{Round: round, State: state, Step: s.forDriver(), Surplus: surplus}
}

// Contributors returns the only hospitals that may be in the sum of an optional step, such as a vote, and is empty for any other. An
// optional step is never repeated: if its round ends without a sum, Work.Apply gets nil.
func (s Step) Contributors() protocol.Set { return s.terms.Contributors }

// Prepares reports whether the step comes before the first gradient of a private training: see Config.WaitsUntil.
func (s Step) Prepares() bool { return s.terms.Prepares }
