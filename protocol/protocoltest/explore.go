package protocoltest

import (
	"strings"

	"consilium/protocol"
	"consilium/protocol/scheme"
)

// Draw returns a random schedule whose faults stay within the federation's thresholds, so any failure of it is a bug.
func Draw(seed uint64) Schedule {
	r := newRandom(seed, 1)
	if r.chance(0.75) {
		return drawNarrow(seed, r)
	}

	// Two runs in three have a Byzantine hospital, and one in three has two rounds. An entry that is repeated in a list is drawn more
	// often.
	s := Schedule{Liars: min(r.IntN(3), 1)}
	m := &s.Simulation
	m.Seed = seed
	m.Rounds = 1 + r.IntN(6)/4
	m.Values = 3 + r.IntN(6)
	m.Scheme = []string{protocol.SchemeShamir, protocol.SchemeMasked, protocol.SchemePaillier, protocol.SchemePaillier}[r.IntN(4)]

	for s.Hospitals = 4; scheme.MostDropouts(m.Scheme, s.Hospitals, s.Liars) < 0; {
		s.Hospitals++
	}
	s.Hospitals += []int{0, 0, 0, 0, 1, 2, 3}[r.IntN(7)]
	s.Dropouts = r.IntN(scheme.MostDropouts(m.Scheme, s.Hospitals, s.Liars) + 1)

	if m.Scheme == protocol.SchemeMasked {
		m.Modulus = []int{32, 64}[r.IntN(2)]
		m.Sliced = r.chance(0.3)
	}
	if m.Scheme == protocol.SchemeShamir {
		m.Packing, _ = scheme.Packing(protocol.Thresholds{
			Parties:  s.Hospitals,
			Liars:    s.Liars,
			Dropouts: s.Dropouts,
		}, r.IntN(3)) // after an error the packing is 0, which stands for 1
	}
	if m.Sliced {
		m.Values = 4 * s.Hospitals
	}
	if r.chance(0.03) { // large enough to be fetched separately
		m.Values = 2000
	}

	s.drawNetwork(r)
	s.drawFaults(r)
	return s
}

// drawNetwork adds at most one kind of network trouble, where the thresholds leave room for it.
func (s *Schedule) drawNetwork(r *random) {
	m := &s.Simulation
	switch r.IntN(5) {
	case 3: // slow hospitals count as dropouts
		if s.Dropouts > 0 || s.tooSlow(protocol.Describe) {
			return
		}
		m.Late = 0.1 * float64(1+r.IntN(5))
		m.LateBy = 500 << r.IntN(4)
	case 0: // delays may exceed the deadlines, since a stalled round is retried
		m.Spite = r.between(20, 8*maxAdversarialDelay)
	case 1: // with dropouts, a lost message could die with its sender
		if s.Dropouts > 0 {
			return
		}
		m.Loss = 0.02 * float64(1+r.IntN(5))
	case 2:
		m.Latency = r.between(1, 150)
	}
}

// drawFaults adds Byzantine faults, dropouts and power cuts. Hospitals that are offline, slow, on bad links or with a jumping clock
// count as dropouts, unless they return before the failure detector notices.
func (s *Schedule) drawFaults(r *random) {
	m := &s.Simulation
	m.RestartAfter = r.between(5, noticeAfter/2)
	order := r.Perm(s.Hospitals)
	phases, _ := scheme.Phases(m.Scheme)

	addFault := func(party int, kinds []string, span uint64) {
		f := Fault{
			Kind:  kinds[r.IntN(len(kinds))],
			Party: protocol.Party(party + 1),
			Round: uint64(1 + r.IntN(m.Rounds)),
			Phase: phases[r.IntN(len(phases))],
			For:   span,
		}
		f.Name = f.Party.String()
		if CheckLie(f, m.Scheme) == nil && CheckSums(f, m.Sliced) == nil {
			s.Faults = append(s.Faults, f.String())
		}
	}

	if s.Liars > 0 {
		byzantine := order[0]
		for range 1 + r.IntN(2) {
			addFault(byzantine, lieKinds, 0)
		}
		m.ServeNobody = r.chance(0.2)
		m.FalseHolders = m.Sliced && r.chance(0.3)
	}

	if r.chance(0.3) { // transient partitions instead of dropouts
		s.drawPartitions(r, phases)
		return
	}

	for _, party := range order[s.Liars : s.Liars+s.Dropouts] {
		addFault(party, dropoutKinds, uint64(r.IntN(3)))
	}
	for _, party := range order[s.Liars+s.Dropouts:] {
		if r.chance(0.1) {
			addFault(party, mildKinds, uint64(r.IntN(2)))
		}
		if r.chance(0.25) {
			m.PowerCuts = append(m.PowerCuts, PowerCut{protocol.Party(party + 1), int(r.between(1, 25*int64(m.Rounds))), false})
		}
	}
}

// drawPartitions splits the network once or twice, for up to some seconds.
func (s *Schedule) drawPartitions(r *random, phases []protocol.Phase) {
	for range 1 + r.IntN(2) {
		f := Fault{
			Kind:  Partition,
			Round: uint64(1 + r.IntN(s.Simulation.Rounds)),
			Phase: phases[r.IntN(len(phases))],
			Lasts: r.between(50, 5000),
		}

		var names []string
		for _, party := range r.Perm(s.Hospitals)[:1+r.IntN(s.Hospitals-1)] {
			names = append(names, protocol.Party(party+1).String())
		}
		f.Name = strings.Join(names, ",")
		s.Faults = append(s.Faults, f.String())
	}
}
