package driver

import (
	"slices"

	"consilium/internal/base/panics"
	"consilium/protocol"
)

// Guard decides over which sets of hospitals sums may be revealed, usually to prevent differencing with earlier sums. Its methods are
// never called concurrently. An error ends this run of the node, but not the study.
type Guard interface {
	// Begin is called before any peer connects, unless the study is over. restored is true in a home that was restored from a backup.
	Begin(next Attempt, restored bool) error
	// Foresee may do in advance what Restrict will need for a large state, such as hashing its model.
	Foresee(state []byte)
	// Restrict returns the rule for a round that begins.
	Restrict(Attempt) (Rule, error)
	// Pay is called before this hospital deals its update in a step with [Terms.Charged]. It may be called again for that step.
	Pay(Attempt) error
	// Record is given the round's certified set before this hospital helps to reveal its sum. It may be called again for that round.
	Record(Attempt, protocol.Set) error
	// Tick is called at every tick of a round that is not optional. It reports whether Missed has something new to say.
	Tick(protocol.Phase) (changed bool, err error)
	// Missed explains why the round waits for a hospital that it would otherwise drop, or returns nil.
	Missed(protocol.Status) error
}

// Rule is a Guard's constraint on the set of one sum. The zero value admits every set.
type Rule struct {
	Admits     func(protocol.Set) bool // decides; the other fields let a round give up early
	Required   protocol.Set            // hospitals that must be in the set
	Barred     protocol.Set            // hospitals that must not be
	Impossible bool                    // no set of this roster is admitted
}

// beginGuard lets the guard refuse a study that has a sum left.
func (n *Node) beginGuard() error {
	if n.cfg.Guard == nil || !n.more || n.aborted != nil {
		return nil
	}
	return n.cfg.Guard.Begin(n.attempt(), n.restored)
}

// foresee calls Guard.Foresee in the background. The caller waits for it before the guard is used again.
func (n *Node) foresee(state []byte) (wait func() error) {
	if n.cfg.Guard == nil || len(state) <= minLoggedState {
		return func() error { return nil }
	}

	done := make(chan error, 1)
	go func() {
		done <- panics.Catch(func() error {
			n.cfg.Guard.Foresee(state)
			return nil
		})
	}()
	return func() error { return <-done }
}

// loadRule asks the guard for the rule of the running round.
func (n *Node) loadRule() (err error) {
	if n.cfg.Guard != nil {
		n.rule, err = n.cfg.Guard.Restrict(n.attempt())
	}
	return err
}

// restrictSets narrows the sets that a round accepts to those that the guard allows.
func (n *Node) restrictSets(cfg *protocol.Config) {
	cfg.Barred = cfg.Barred.Or(n.rule.Barred)
	cfg.Required = n.rule.Required

	byStep := cfg.Admits
	byGuard := n.rule.Admits
	if byStep == nil {
		cfg.Admits = byGuard
	} else if byGuard != nil {
		cfg.Admits = func(set protocol.Set) bool { return byStep(set) && byGuard(set) }
	}
}

// abstains reports whether this hospital has nothing to add to an optional sum, or knows that the guard leaves it no admissible set.
// If enough hospitals abstain, the round ends at once.
func (n *Node) abstains() bool {
	if !n.step.IsOptional() {
		return false
	}

	possible := n.step.Contributors.Minus(n.rule.Barred)
	return n.rule.Impossible || !n.rule.Required.Within(possible) || !possible.Has(n.hospital.Self)
}

// announceDeal calls Config.BeforeDeal if the effects contain a deal.
func (n *Node) announceDeal(e protocol.Effects) error {
	deals := func(m protocol.Message) bool { return m.Slot.Phase == protocol.Deal }
	if n.cfg.BeforeDeal == nil || !slices.ContainsFunc(e.Send, deals) {
		return nil
	}
	return n.cfg.BeforeDeal()
}

// recordSum hands the round's certified set to the guard before this hospital sends its opening, or at the end of a round that others
// have opened.
func (n *Node) recordSum(e protocol.Effects) error {
	opens := func(m protocol.Message) bool { return m.Slot.Phase == protocol.Open }
	if n.cfg.Guard == nil || e.Outcome == nil && !slices.ContainsFunc(e.Send, opens) {
		return nil
	}

	set := n.session.Round().Certified()
	if set == (protocol.Set{}) { // no sum was revealed
		return nil
	}
	return n.cfg.Guard.Record(n.attempt(), set)
}

// awaitSum lets the guard end a run whose round waits in vain for an admissible set.
func (n *Node) awaitSum() error {
	r := n.session.Round()
	if n.cfg.Guard == nil || r == nil || n.step.IsOptional() {
		return nil
	}

	changed, err := n.cfg.Guard.Tick(r.Phase())
	if changed {
		n.lastReported = protocol.Status{} // makes reportPhase report the reason
	}
	return err
}

// missed returns Progress.Missed. An optional step needs nobody, since it may end without a sum.
func (n *Node) missed(status protocol.Status) error {
	if n.cfg.Guard == nil || n.step.IsOptional() {
		return nil
	}
	return n.cfg.Guard.Missed(status)
}
