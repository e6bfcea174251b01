package protocoltest

import (
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// drawNarrow returns one round of the smallest federation with one or two faults, in which many messages of one phase are late.
// Under adverse message orders, few processes and few faults expose most bugs of a consensus protocol (Winter et al., "Randomized
// Testing of Byzantine Fault Tolerant Algorithms", OOPSLA 2023), and such a run costs a tenth as much.
func drawNarrow(seed uint64, r *random) Schedule {
	// Three runs in four have a Byzantine hospital. Below, an entry that is repeated in a list is drawn more often.
	s := Schedule{Hospitals: 4, Liars: min(r.IntN(4), 1)}
	m := &s.Simulation
	m.Seed = seed
	m.Rounds = 1
	m.Values = 3
	m.RestartAfter = r.between(5, noticeAfter/2)
	m.Scheme = []string{protocol.SchemePaillier, protocol.SchemePaillier, protocol.SchemeMasked, protocol.SchemeShamir}[r.IntN(4)]
	for scheme.MostDropouts(m.Scheme, s.Hospitals, s.Liars) < 0 {
		s.Hospitals++
	}
	if m.Scheme == protocol.SchemeMasked {
		m.Modulus = 64
	}

	phases, _ := scheme.Phases(m.Scheme)
	phase := protocol.Agree
	if r.chance(0.5) {
		phase = phases[r.IntN(len(phases))]
	}
	m.Late = 0.1 * float64(r.IntN(4))
	m.LateBy = 8000
	m.LatePhase = phase.String()
	if r.chance(0.2) {
		m.LateView = 1
	}
	if s.tooSlow(phase) {
		m.Late = 0
		m.LateBy = 0
		m.LatePhase = ""
		m.LateView = 0
	}

	if s.Liars > 0 {
		byzantine := protocol.Party(2) // leads the first view
		if r.chance(0.3) {
			byzantine = protocol.Party(1 + r.IntN(s.Hospitals))
		}
		kinds := []string{Equivocate, Equivocate, Equivocate, Malformed, LeaveOut, WrongShare, WrongOpen, BadProof}
		f := Fault{
			Kind:  kinds[r.IntN(len(kinds))],
			Name:  byzantine.String(),
			Party: byzantine,
			Round: 1,
			Phase: phase,
		}
		if CheckLie(f, m.Scheme) == nil && CheckSums(f, false) == nil {
			s.Faults = append(s.Faults, f.String())
		}
	}

	if s.Liars == 0 || r.chance(0.2) {
		for range 1 + r.IntN(2) {
			m.PowerCuts = append(m.PowerCuts, PowerCut{protocol.Party(1 + r.IntN(s.Hospitals)), int(r.between(1, 60)), r.chance(0.5)})
		}
	}

	return s
}

// tooSlow reports whether late messages in a phase would exceed the fault model. With f > 0 and private shares, at most c honest
// hospitals may still lack theirs when the set is agreed on.
func (s *Schedule) tooSlow(phase protocol.Phase) bool {
	return s.Simulation.Scheme != protocol.SchemePaillier && s.Liars > 0 && phase < protocol.Mask
}
