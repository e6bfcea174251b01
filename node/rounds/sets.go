package rounds

import (
	"slices"
	"time"

	"consilium/node/study"
	"consilium/protocol"
)

// checkEarlierSums loads the earlier sums, and refuses a study that has no admissible set before any peer connects.
func (n *Node) checkEarlierSums() error {
	s := n.cfg.Sums
	if s == nil || !n.more || n.aborted != nil { // no further sum will be revealed
		return nil
	}
	if err := s.loadPast(); err != nil {
		return err
	}

	if s.makeRule(s.computedAt(n.state), n.smallestSet()); s.rule.impossible != nil && !n.step.isOptional() {
		return s.rule.impossible
	}
	if s.study.Kind() == study.Program { // other kinds of work remember their patients themselves
		return s.remember(nil)
	}
	return nil
}

// restrictSets configures a round to accept only the sets of hospitals that earlier sums and the step allow.
func (n *Node) restrictSets(cfg *protocol.Config) {
	if s := n.cfg.Sums; s != nil {
		s.makeRule(s.computedAt(n.state), n.smallestSet())
		cfg.Admits, cfg.Barred = s.admits, s.rule.barred.parties()
	}

	if step, admits := n.step, cfg.Admits; step.isOptional() {
		cfg.Barred = cfg.Barred.Or(protocol.AllOf(n.hospital.Parties()).Minus(step.contributors))
		cfg.Admits = func(set protocol.Set) bool { return set.Within(step.contributors) && (admits == nil || admits(set)) }
	}
}

// refuseSecondSum returns a *SetError if the coming sum must be the only one at its model, and is not. It follows restrictSets.
func (n *Node) refuseSecondSum() error {
	s := n.cfg.Sums
	if s == nil || !n.step.once {
		return nil
	}

	for i, p := range s.past {
		if resumed := p.Study == s.study.Name && p.Round == n.round; !resumed && sameModel(p.At, s.rule.at) {
			return setError(&s.past[i], setRepeated)
		}
	}
	return nil
}

// abstains reports whether this hospital has nothing to add to an optional sum, or knows that earlier sums leave it no admissible set.
// If enough hospitals abstain, the round ends at once.
func (n *Node) abstains() bool {
	if !n.step.isOptional() {
		return false
	}

	possible := n.step.contributors
	if s := n.cfg.Sums; s != nil {
		possible = possible.Minus(s.rule.barred.parties())
		if s.rule.impossible != nil || !s.rule.required.parties().Within(possible) {
			return true
		}
	}
	return !possible.Has(n.hospital.Self)
}

// recordSum records the round's certified set before this hospital sends its opening, or at the end of a round that others have
// opened.
func (n *Node) recordSum(e protocol.Effects) error {
	s := n.cfg.Sums
	opens := func(m protocol.Message) bool { return m.Slot.Phase == protocol.Open }
	if s == nil || e.Outcome == nil && !slices.ContainsFunc(e.Send, opens) {
		return nil
	}

	set := n.session.Round().Certified()
	if set == (protocol.Set{}) { // no sum was revealed
		return nil
	}

	for _, party := range s.rule.barred.parties().Minus(set).Minus(s.warned).Parties() {
		// Only a barred hospital that could have taken part is worth a warning. One that is offline is missing anyway.
		if !n.step.isOptional() && (party == n.hospital.Self || n.hospital.IsConnected(party)) {
			s.warned.Add(party)
			name := n.hospital.Roster.Name(party)
			n.hospital.Logger.Warn("left out of the sum", "hospital", name, "why", setError(s.rule.barred[party], setAdded, name).Earlier())
		}
	}
	return s.record(n.round, set)
}

// awaitSum returns a *SetError, which ends this run of the node but not the study, if a hospital that earlier sums require does not
// come. It waits as long as a round waits for any hospital, counted from when a quorum is connected. It also ends a run that has
// reached a model at which earlier sums leave no admissible set.
func (n *Node) awaitSum() error {
	s, r := n.cfg.Sums, n.session.Round()
	if s == nil || r == nil || n.step.isOptional() {
		return nil
	}

	// Count the ticks for which the round is stuck: in phase Commit, or later, before the opening, after this hospital has refused a
	// set.
	rule, phase := &s.rule, r.Phase()
	if phase != protocol.Commit && (rule.refused == nil || phase >= protocol.Open) {
		rule.waited = 0
		return nil
	}
	if rule.waited++; rule.waited == 1 && phase != protocol.Commit {
		n.lastReported = protocol.Status{} // makes reportPhase report the reason
	}

	tick, deadlines := n.cfg.Study.TickLength(), n.cfg.Study.RoundDeadlines().Again(0, n.hospital.Roster.Thresholds())
	if rule.impossible != nil && rule.waited > int(deadlines.Stall) { // the others have found no set either
		return rule.impossible
	}

	wait := max(s.Wait, time.Duration(deadlines.Commit)*tick)
	if rule.refused == nil || time.Duration(rule.waited)*tick < wait || n.allConnected(rule.refused.Hospitals) {
		return nil
	}
	return rule.refused
}

// allConnected reports whether all named hospitals are connected. One that is back but silent in this round, as after a restore,
// needs no further wait: this round ends without a sum, and it takes part in the retry.
func (n *Node) allConnected(names []string) bool {
	return !slices.ContainsFunc(n.hospital.Others(), func(p protocol.Party) bool {
		return slices.Contains(names, n.hospital.Roster.Name(p)) && !n.hospital.IsConnected(p)
	})
}

// missed explains why a round is waiting for a hospital that it would otherwise drop, or returns nil.
func (s *Sums) missed(status protocol.Status) *SetError {
	if s == nil || status.Phase < protocol.Commit || status.Phase >= protocol.Open {
		return nil
	}
	// After phase Commit only a refused set holds up the round. During it, so does a required hospital that has not committed.
	if s.rule.refused != nil || status.Phase > protocol.Commit {
		return s.rule.refused
	}

	missing := s.rule.required.parties().And(protocol.NewSet(status.Waiting...)).Parties()
	if len(missing) == 0 {
		return nil
	}
	return setError(s.rule.required[missing[0]], setMissing, s.names(missing...)...)
}
