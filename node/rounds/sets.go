package rounds

import (
	"slices"
	"time"

	"consilium/node/study"
	"consilium/protocol"
)

// recallSums reads the earlier sums, and refuses a study that can have no admissible set, before any hospital is connected.
func (n *Node) recallSums() error {
	s := n.cfg.Sums
	if s == nil || !n.more || n.aborted != nil { // nothing will be opened any more
		return nil
	}
	if err := s.recall(); err != nil {
		return err
	}
	if s.makeRule(s.computedAt(n.state), n.smallestSet()); s.rule.never != nil && !n.step.isOptional() {
		return s.rule.never
	}
	if s.study.Kind() == study.Program { // other kinds of work remember their patients themselves
		return s.remember(nil)
	}
	return nil
}

// restrictSets gives a round the sets that this hospital agrees to.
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

// abstains reports whether this hospital has nothing to add to an optional sum, or knows that earlier sums leave it no admissible set.
// If enough hospitals abstain, the round ends at once.
func (n *Node) abstains() bool {
	if !n.step.isOptional() {
		return false
	}

	possible := n.step.contributors
	if s := n.cfg.Sums; s != nil {
		possible = possible.Minus(s.rule.barred.parties())
		if s.rule.never != nil || !s.rule.must.parties().Within(possible) {
			return true
		}
	}
	return !possible.Has(n.hospital.Self)
}

// keepSum remembers the hospitals in the sum of this round: before this hospital's opening leaves it, or at the end where
// others have opened.
func (n *Node) keepSum(e protocol.Effects) error {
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
		if !n.step.isOptional() && (party == n.hospital.Self || n.hospital.IsConnected(party)) {
			s.warned.Add(party)
			name := n.hospital.Roster.Name(party)
			n.hospital.Logger.Warn("left out of the sum", "hospital", name, "why", setError(s.rule.barred[party], setAdded, name).Earlier())
		}
	}
	return s.keep(n.round, set)
}

// awaitSum ends this run of the node, and not the study, when a hospital that must be in the sum does not come. It waits as
// long as a round waits for any hospital, from when a quorum is connected. Until then the round stands still. It also ends a
// run that has come to a model at which earlier sums leave no admissible set.
func (n *Node) awaitSum() error {
	s, r := n.cfg.Sums, n.session.Round()
	if s == nil || r == nil || n.step.isOptional() {
		return nil
	}
	rule, phase := &s.rule, r.Phase()
	if phase != protocol.Commit && (rule.refused == nil || phase >= protocol.Open) {
		rule.waited = 0
		return nil
	}
	if rule.waited++; rule.waited == 1 && phase != protocol.Commit {
		n.shown = protocol.Status{} // say now why it waits
	}

	tick, deadlines := n.cfg.Study.TickLength(), n.cfg.Study.RoundDeadlines().Again(0, n.hospital.Roster.Thresholds())
	if rule.never != nil && rule.waited > int(deadlines.Stall) { // the others have found no set either
		return rule.never
	}

	wait := max(s.Wait, time.Duration(deadlines.Commit)*tick)
	if rule.refused == nil || time.Duration(rule.waited)*tick < wait || n.areHere(rule.refused.Hospitals) {
		return nil
	}
	return rule.refused
}

// areHere reports whether all of these hospitals are connected. One that has come back and says nothing in this round, as after
// a restore, takes part in the next: this round has no sum, and the next one repeats its step.
func (n *Node) areHere(names []string) bool {
	return !slices.ContainsFunc(n.hospital.Others(), func(p protocol.Party) bool {
		return slices.Contains(names, n.hospital.Roster.Name(p)) && !n.hospital.IsConnected(p)
	})
}

// missed says why a round waits for a hospital that other rounds would leave out, or returns nil.
func (s *Sums) missed(status protocol.Status) *SetError {
	if s == nil || status.Phase < protocol.Commit || status.Phase >= protocol.Open {
		return nil
	}
	if s.rule.refused != nil || status.Phase > protocol.Commit {
		return s.rule.refused
	}
	missing := s.rule.must.parties().And(protocol.NewSet(status.Waiting...)).Parties()
	if len(missing) == 0 {
		return nil
	}
	return setError(s.rule.must[missing[0]], setMissing, s.names(missing...)...)
}
