package proposal

import (
	"time"

	"consilium/internal/base/words"
	"consilium/node/study"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// State says where a study stands in the federation.
type State string

// The states of a study.
const (
	Asked    State = "asked"    // approvals are missing
	Waiting  State = "waiting"  // enough have approved, and it has not begun
	Running  State = "running"  // a quorum takes part
	Finished State = "finished" // there is a result
	Over     State = "over"     // it ended without results
)

// Closed reports whether the study has ended.
func (s State) Closed() bool { return s == Finished || s == Over }

// count returns how many hospitals have made a statement for which f is true.
func (s *Study) count(f func(*Statement) bool) (n int) {
	for _, said := range s.said {
		if said != nil && f(said.Statement) {
			n++
		}
	}
	return n
}

func (s *Statement) approves() bool { return s.Stage != No }
func (s *Statement) refuses() bool  { return s.Stage == No }
func (s *Statement) hasBegun() bool { return s.Stage == Began || s.Stage == Ended || s.Begun }
func (s *Statement) takesPart() bool {
	return s.Stage == Began || s.Stage == Ended
}

// State derives the study's state from the statements. Below, n is the number of hospitals, f that of Byzantine ones, and q the
// quorum.
func (s *Study) State() State {
	end, ended := s.End()
	switch {
	case ended && end.Broken:
		return Over
	case ended:
		return Finished
	// Even if f of these refusals are false, more than n−q honest hospitals have left, so no quorum remains.
	case s.count((*Statement).refuses) > s.t.Parties-s.t.Quorum()+s.t.Liars:
		return Over
	case s.Begun():
		return Running
	case s.hasApprovals():
		return Waiting
	}
	return Asked
}

// Begun reports whether a quorum has ever taken part. No sum is revealed without one.
func (s *Study) Begun() bool { return s.count((*Statement).hasBegun) >= s.t.Quorum() }

// End returns how the study ended, once enough hospitals have the result for any other to verify it. That takes the same hash from more
// than f hospitals, one of which is honest, or any hashes from more than 2f: honest hospitals may have salted one result differently.
func (s *Study) End() (end Statement, ok bool) {
	type outcome struct {
		broken bool
		result protocol.Hash
	}
	same := map[outcome]int{}
	alike := map[bool]int{} // by Broken
	for _, said := range s.said {
		if said == nil || said.Statement.Stage != Ended {
			continue
		}

		end := said.Statement
		o := outcome{end.Broken, end.Result}
		same[o]++
		alike[end.Broken]++
		if same[o] > s.t.Liars || alike[end.Broken] > 2*s.t.Liars {
			return *end, true
		}
	}
	return Statement{}, false
}

// Said returns the statement of a hospital, or nil.
func (s *Study) Said(p protocol.Party) *Statement {
	if n := s.said[p-1]; n != nil {
		return n.Statement
	}
	return nil
}

// partiesWhere returns the hospitals with a statement for which f is true.
func (s *Study) partiesWhere(f func(*Statement) bool) (set protocol.Set) {
	for i, said := range s.said {
		if said != nil && f(said.Statement) {
			set.Add(protocol.Party(i + 1))
		}
	}
	return set
}

// Approved returns the hospitals that take part, or will.
func (s *Study) Approved() protocol.Set { return s.partiesWhere((*Statement).approves) }

// TakePart returns the hospitals that have begun, and not left.
func (s *Study) TakePart() protocol.Set { return s.partiesWhere((*Statement).takesPart) }

// WaitsUntil returns when the wait of a private training ends, or zero unless one has begun. The earliest statement counts, so a
// hospital that comes late does not prolong the wait.
func (s *Study) WaitsUntil() (until time.Time) {
	for _, party := range s.partiesWhere(func(said *Statement) bool { return said.WaitsUntil > 0 }).Parties() {
		if theirs := time.Unix(s.Said(party).WaitsUntil, 0); until.IsZero() || theirs.Before(until) {
			until = theirs
		}
	}
	return until
}

// MayRead reports whether a hospital gets the result: it has approved and not withdrawn, or its node stopped after it had begun only
// because others had left.
func (s *Study) MayRead(p protocol.Party) bool {
	said := s.Said(p)
	return said != nil && said.mayRead()
}

// Sight is what Next needs beside the notices: one hospital's local knowledge of connections, versions and time.
type Sight struct {
	Here   protocol.Set              // connected hospitals, and this one
	Apart  func(*Study) protocol.Set // hospitals whose version of the program computes it differently; nil: none
	Waited func(*Study) bool         // whether it has waited for approved hospitals as long as the study says
	Name   func(protocol.Party) string

	// Outdated returns why this release does not go on with a study of an earlier one, or "". It may be nil.
	Outdated func(*Study) string

	// HadApproved reports whether a hospital had approved a study before its no, which has replaced that notice. It may be nil.
	HadApproved func(*Study, protocol.Party) bool

	// Visits returns the hospitals that have been connected at some time since a study has had its approvals, and those that have been
	// away for as long as the study waits. If it is nil, no study starts in turns.
	Visits func(*Study) (seen, overdue protocol.Set)
}

// Move is what a hospital does next: the statements to sign, and the study to run. It must leave a study before it signs that it has.
type Move struct {
	Say []Statement
	Run *Study // the study that it takes part in, or nil
}

// Next returns what a hospital does next. It leaves studies that others' decisions have ended, and begins one that can begin. A
// hospital runs one study at a time. So that all converge on the same, each chooses the one in which most hospitals take part, and of
// equals the oldest.
func (b *Book) Next(self protocol.Party, sight Sight) (m Move) {
	most := 0
	for _, s := range b.Studies() {
		mine := s.Said(self)
		if mine != nil && mine.Stage == No || s.hasEnd() {
			continue
		}

		// A hospital that has the result already does not leave, whatever the others decide afterwards.
		if why := s.reasonToEnd(mine, sight); why != "" && !(mine != nil && mine.Stage == Ended) {
			m.Say = append(m.Say, Statement{
				Study:   s.ID,
				Stage:   No,
				Follows: true,
				Reason:  why,
				Begun:   mine != nil && mine.hasBegun(),
				After:   mine != nil,
			})
			continue
		}

		if mine == nil || !s.shouldTakePart(mine, sight) {
			continue
		}
		if n := s.count((*Statement).takesPart); m.Run == nil || n > most {
			m.Run = s
			most = n
		}
	}

	if m.Run != nil && m.Run.Said(self).Stage == Yes {
		m.Say = append(m.Say, Statement{Study: m.Run.ID, Stage: Began, Person: m.Run.Said(self).Person})
	}
	return m
}

func (s *Study) hasEnd() bool { _, ok := s.End(); return ok }

// reasonToEnd says why a study ends without results for a hospital that has not rejected it. It returns "" if the study continues.
func (s *Study) reasonToEnd(mine *Statement, sight Sight) string {
	if sight.Outdated != nil && s.State() != Over {
		if why := sight.Outdated(s); why != "" {
			return why
		}
	}

	refused := s.partiesWhere((*Statement).refuses)
	if refused.Len() == 0 {
		// Without a refusal, only a study that needs all hospitals can end: when all have approved, and the wait for one that is
		// offline has run out.
		if s.Whole && mine != nil && s.hasApprovals() && s.hasWaitedInVain(mine, sight) && !s.awaitsVersions(sight) {
			return s.timeoutReason()
		}
		return ""
	}

	if asked := s.Said(s.By); asked != nil && asked.refuses() && !asked.Follows {
		return "stopped by " + sight.Name(s.By) + ", which proposed it"
	}

	if s.State() == Over || s.cannotDoWithout(refused, s.Begun() || mine != nil && mine.hasBegun()) {
		return s.refusal(sight)
	}
	return ""
}

// cannotDoWithout reports whether the refusals of these hospitals end the study. They do if it needs everybody, if too few remain to reveal
// a sum, or, before it has begun, if too few remain to give the approvals that it needs.
func (s *Study) cannotDoWithout(refused protocol.Set, hasBegun bool) bool {
	remaining := protocol.AllOf(s.t.Parties).Minus(refused)
	canReveal := remaining.Len() >= max(s.t.SmallestSet(), s.Spec.MinMembers(s.t)) && s.canDecrypt(remaining)
	return s.Whole || !canReveal || !hasBegun && remaining.Len() < s.Needs
}

// EndsWithout reports whether the study would end for all if a person at this hospital rejected it, or withdrew.
func (s *Study) EndsWithout(p protocol.Party) bool {
	refused := s.partiesWhere((*Statement).refuses)
	refused.Add(p)
	return p == s.By || s.t.Parties-refused.Len() < s.t.Quorum() || s.cannotDoWithout(refused, s.Begun())
}

func (s *Study) timeoutReason() string {
	return timedOut + words.ExactDuration(s.Wait)
}

// refusal names the first hospital, in the order of the roster, whose person has rejected the study or withdrawn.
//
// The statement of a node that merely follows can overtake the decision itself. Then refusal names nobody: the follower has rejected
// nothing, and a name in its reason is hearsay, which this hospital must not sign.
func (s *Study) refusal(sight Sight) string {
	deciders := s.partiesWhere(func(said *Statement) bool { return said.refuses() && !said.Follows }).Parties()
	hasTimedOut := func(said *Statement) bool { return said.FollowsFrom(ByTimeout) }

	switch {
	case len(deciders) == 0 && s.count(hasTimedOut) > 0:
		return s.timeoutReason()
	case len(deciders) == 0:
		return "too few hospitals take part"
	case s.Said(deciders[0]).Begun, sight.HadApproved != nil && sight.HadApproved(s, deciders[0]):
		return sight.Name(deciders[0]) + " withdrew"
	}
	return "rejected by " + sight.Name(deciders[0])
}

// hasApprovals reports whether the study has the approvals that it needs.
func (s *Study) hasApprovals() bool {
	return s.count((*Statement).approves) >= s.Needs && s.canDecrypt(s.Approved())
}

// canDecrypt reports whether enough holders of the Paillier key are among these hospitals, or the study needs no key. A quorum
// implies that only where every member is a holder.
func (s *Study) canDecrypt(hospitals protocol.Set) bool {
	return s.Spec.Scheme != protocol.SchemePaillier || hospitals.And(protocol.AllOf(scheme.Holders(s.t))).Len() >= scheme.HolderThreshold(s.t)
}

func (s *Study) allHere(sight Sight) bool { return s.Approved().Within(sight.Here) }

func (s *Study) startsInTurns(sight Sight) bool {
	return sight.Visits != nil && study.CanStartInTurns(s.Spec, s.t)
}

// hasWaitedInVain reports whether the wait for an approver has run out, in a study that needs all hospitals. One that starts in turns
// may be running by then, but has revealed nothing, because its first sum needs a hospital that has not begun.
func (s *Study) hasWaitedInVain(mine *Statement, sight Sight) bool {
	if !s.startsInTurns(sight) {
		return mine.Stage == Yes && !s.allHere(sight) && sight.Waited(s)
	}

	_, overdue := sight.Visits(s)
	return !overdue.Within(s.TakePart())
}

// shouldTakePart reports whether a hospital that approved takes part. It does if it has begun, or if an honest hospital has. Otherwise
// enough hospitals must have approved and be connected.
func (s *Study) shouldTakePart(mine *Statement, sight Sight) bool {
	if s.awaitsVersions(sight) {
		return false
	}
	// Next has excluded a no, so any stage but Yes means that this hospital has begun. More than f others include an honest one.
	if mine.Stage != Yes || s.count((*Statement).takesPart) > s.t.Liars {
		return true
	}
	if !s.hasApprovals() {
		return false
	}

	here := s.Approved().And(sight.Here)
	if s.startsInTurns(sight) {
		seen, _ := sight.Visits(s)
		return s.Approved().Within(seen) && here.Len() >= s.t.Quorum()
	}
	// Once the wait has run out, a quorum begins without the absent hospitals, unless every sum needs them all.
	return s.allHere(sight) || !s.Whole && sight.Waited(s) && here.Len() >= s.t.Quorum() && s.canDecrypt(here)
}

// awaitsVersions reports whether hospitals that approved have to upgrade first. A study that can run without some hospitals waits
// no longer for these than for offline ones.
func (s *Study) awaitsVersions(sight Sight) bool {
	if sight.Apart == nil {
		return false
	}
	apart := s.Approved().And(sight.Apart(s))
	if apart.Len() == 0 {
		return false
	}
	// It waits if it needs everybody, if the compatible hospitals are too few, or, before it has begun, until its wait has run out.
	compatible := s.Approved().And(sight.Here).Minus(apart)
	return s.Whole || compatible.Len() < s.t.Quorum() || !s.canDecrypt(compatible) || !s.Begun() && !sight.Waited(s)
}
