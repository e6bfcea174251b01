package protocoltest

// seedsPerPass lists how many seeds each smaller schedule is tried with. Several are needed because a removal changes all later
// random draws. A first pass uses only a few, since most candidates that fail do so soon.
var seedsPerPass = []uint64{10, 300}

// Shrink minimises a failing schedule: it removes faults and network trouble as long as the rest still fails with some seed.
func (s Schedule) Shrink(stop func() error) (smallest Schedule, what string, err error) {
	if what, err = s.Broke(stop); what == BrokeNothing || err != nil {
		return s, what, err
	}

	for {
		smaller, broke, err := s.shrinkOnce(stop)
		if broke == BrokeNothing || err != nil {
			return s, what, err
		}
		s = smaller
		what = broke
	}
}

// shrinkOnce returns the first smaller schedule that still fails.
func (s Schedule) shrinkOnce(stop func() error) (smaller Schedule, what string, err error) {
	for _, seeds := range seedsPerPass {
		for _, candidate := range s.candidates() {
			if smaller, what, err = candidate.failsWithSomeSeed(seeds, stop); what != BrokeNothing || err != nil {
				return smaller, what, err
			}
		}
	}
	return s, BrokeNothing, nil
}

// candidates returns the schedules that are simpler than s in one respect, most promising first.
func (s Schedule) candidates() (all []Schedule) {
	for i := range s.Strikes() {
		all = append(all, s.without(i))
	}

	for _, simplify := range []func(*Simulation){
		func(m *Simulation) { m.Spite = 0 }, func(m *Simulation) { m.Loss = 0 }, func(m *Simulation) { m.Latency = 0 },
		func(m *Simulation) { m.Rounds = 1 },
	} {
		simpler := s
		simplify(&simpler.Simulation)
		if simpler.Simulation.differs(s.Simulation) {
			all = append(all, simpler)
		}
	}
	return all
}

func (m Simulation) differs(o Simulation) bool {
	return m.Spite != o.Spite || m.Loss != o.Loss || m.Latency != o.Latency || m.Rounds != o.Rounds
}

// failsWithSomeSeed tries that many consecutive seeds, and returns the first with which the schedule fails.
func (s Schedule) failsWithSomeSeed(seeds uint64, stop func() error) (Schedule, string, error) {
	for i := range seeds {
		one := s
		one.Simulation.Seed += i
		if what, err := one.Broke(stop); what != BrokeNothing || err != nil {
			return one, what, err
		}
	}
	return s, BrokeNothing, nil
}
