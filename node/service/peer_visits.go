package service

import (
	"time"

	"consilium/internal/base/words"
	"consilium/node/health/condition"
	"consilium/node/study"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// visits records when the members have been reachable, for the studies that start in turns. A restart forgets it.
type visits struct {
	now         time.Time // of the latest observation
	lastSeen    map[protocol.Party]time.Time
	quorumSince time.Time // zero while fewer are reachable
}

func (v *visits) observe(reachable protocol.Set, quorum int, now time.Time) {
	if v.lastSeen == nil {
		v.lastSeen = map[protocol.Party]time.Time{}
	}
	v.now = now
	for _, party := range reachable.Parties() {
		v.lastSeen[party] = now
	}

	if reachable.Len() < quorum {
		v.quorumSince = time.Time{}
	} else if v.quorumSince.IsZero() {
		v.quorumSince = now
	}
}

// seenSince returns the members that were reachable at that time or later.
func (v *visits) seenSince(start time.Time) (seen protocol.Set) {
	for party, at := range v.lastSeen {
		if !at.Before(start) {
			seen.Add(party)
		}
	}
	return seen
}

// isInformed reports whether a quorum has been reachable for long enough to deliver the notices that this hospital has missed.
func (v *visits) isInformed() bool {
	return !v.quorumSince.IsZero() && v.now.Sub(v.quorumSince) >= exchangeTimeout
}

// view returns the local observations that the book needs to decide: which hospitals are reachable or incompatible, and whether a
// study has waited long enough for missing ones.
func (s *Service) view() proposal.Sight {
	sight := proposal.Sight{
		Here:   s.peers.reachable(),
		Apart:  s.signer.unfitPartners,
		Name:   func(p protocol.Party) string { return words.Name(s.hospital.Name(p)) },
		Waited: s.hasWaited,
		Visits: s.visitsOf,

		Outdated: s.whyOutdated,
		HadApproved: func(study *proposal.Study, p protocol.Party) bool {
			return s.facts.approved[approver{study.ID.String(), s.hospital.Name(p)}]
		},
	}

	s.visits.observe(sight.Here, s.hospital.Roster.Thresholds().Quorum(), time.Now())
	return sight
}

// waitBegan returns since when a study has waited for its approvers. The first call starts that wait, and it does not run while a
// required hospital has to upgrade. That of a private training also covers its preparation, so it outlasts a restart, and does not
// start while another study has the turn.
func (s *Service) waitBegan(study *proposal.Study) time.Time {
	_, known := s.approvedAt[study.ID]
	switch {
	case known && !(study.Whole && s.peers.incompatible(study).Len() > 0):
	case !study.Spec.Prepares():
		s.approvedAt[study.ID] = s.visits.now
	case s.isQueued(study):
		return s.visits.now
	default:
		s.approvedAt[study.ID] = condition.WaitBegan(s.hospital.StudyDir(study.Hash), study.ID, s.visits.now)
	}
	return s.approvedAt[study.ID]
}

// waitsUntil returns when the wait of a private training ends, and zero for any other study.
func (s *Service) waitsUntil(study *proposal.Study) time.Time {
	if !study.Spec.Prepares() {
		return time.Time{}
	}
	own := s.waitBegan(study).Add(study.Wait)
	if stated := study.WaitsUntil(); !stated.IsZero() && stated.Before(own) {
		return stated
	}
	return own
}

func (s *Service) hasWaited(study *proposal.Study) bool {
	return s.visits.now.Sub(s.waitBegan(study)) >= study.Wait
}

// visitsOf implements [proposal.Sight.Visits].
func (s *Service) visitsOf(study *proposal.Study) (seen, overdue protocol.Set) {
	seen = s.visits.seenSince(s.waitBegan(study))

	// A hospital that was cut off after its deal may not know yet that the last approver has come, and that the study has gone on.
	mayBeBehind := study.TakePart().Has(s.hospital.Self) && !s.visits.isInformed()
	if mayBeBehind || !s.hasWaited(study) {
		return seen, protocol.Set{}
	}
	return seen, study.Approved().Minus(s.visits.seenSince(s.visits.now.Add(-study.Wait)))
}

// absentApprovers returns the hospitals for which the start of a study waits. If it starts in turns, these are only the hospitals that
// have not been seen yet, unless all have been seen and the quorum is lacking.
func (s *Service) absentApprovers(p *proposal.Study) []protocol.Party {
	absent := p.Approved().Minus(s.peers.reachable())
	t := p.Spec.RoundThresholds(s.hospital.Roster.Thresholds())
	if !study.CanStartInTurns(p.Spec, t) {
		return absent.Parties()
	}

	unseen := absent.Minus(s.visits.seenSince(s.waitBegan(p)))
	if unseen.Len() == 0 && t.Parties-absent.Len() < t.Quorum() {
		return absent.Parties()
	}
	return unseen.Parties()
}
