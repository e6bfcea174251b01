package protocoltest

// chances are the numbers of seeds with which a smaller schedule is tried, since every removal changes all later random draws.
// All candidates first get a few seeds, because most that fail do so soon.
var chances = []uint64{10, 300}

// Shrink removes faults and other trouble from a schedule, as long as the rest still fails with some seed.
func (s Schedule) Shrink(stop func() error) (smallest Schedule, what string, err error) {
	if what, err = s.Broke(stop); what == BrokeNothing || err != nil {
		return s, what, err
	}
	for {
		smaller, broke, err := s.less(stop)
		if broke == BrokeNothing || err != nil {
			return s, what, err
		}
		s, what = smaller, broke
	}
}

// less returns a smaller schedule that fails, too.
func (s Schedule) less(stop func() error) (smaller Schedule, what string, err error) {
	for _, seeds := range chances {
		for _, candidate := range s.smaller() {
			if smaller, what, err = candidate.somehow(seeds, stop); what != BrokeNothing || err != nil {
				return smaller, what, err
			}
		}
	}
	return s, BrokeNothing, nil
}

// smaller returns schedules that each lack one strike or trouble, with the preferred ones first.
func (s Schedule) smaller() (all []Schedule) {
	for i := range s.Strikes() {
		all = append(all, s.without(i))
	}
	for _, calm := range []func(*Simulation){
		func(m *Simulation) { m.Spite = 0 }, func(m *Simulation) { m.Loss = 0 }, func(m *Simulation) { m.Latency = 0 },
		func(m *Simulation) { m.Rounds = 1 },
	} {
		less := s
		if calm(&less.Simulation); less.Simulation.differs(s.Simulation) {
			all = append(all, less)
		}
	}
	return all
}

func (m Simulation) differs(o Simulation) bool {
	return m.Spite != o.Spite || m.Loss != o.Loss || m.Latency != o.Latency || m.Rounds != o.Rounds
}

// somehow tries that many seeds, until the schedule fails with one.
func (s Schedule) somehow(seeds uint64, stop func() error) (Schedule, string, error) {
	for i := range seeds {
		one := s
		one.Simulation.Seed += i
		if what, err := one.Broke(stop); what != BrokeNothing || err != nil {
			return one, what, err
		}
	}
	return s, BrokeNothing, nil
}
