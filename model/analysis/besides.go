package analysis

// besides are analyses of one question that are computed in the same rounds, to be compared. The first is the question itself.
type besides []beside

type beside struct {
	name string // before what is known of it; "" is the question itself
	Method
}

// of returns what is known of one analysis. All share what is known of the question's patients.
func (b beside) of(known State) State {
	if b.name == "" {
		return known
	}
	own := known.part(b.name)
	for _, name := range []string{KEY("rows"), KEY("strata"), KEY("hospitals")} {
		if known[name] != nil {
			own[name] = known[name]
		}
	}
	return own
}

// Step advances all methods that have not finished.
func (all besides) Step(known State) Step {
	steps := make([]Step, len(all))
	for i, b := range all {
		s := b.Step(b.of(known))
		if steps[i] = s; b.name != "" {
			steps[i].Apply = func(known State, sum []float64) (State, error) {
				own, err := s.Apply(b.of(known), sum)
				return known.join(b.name, own), err
			}
		}
	}
	return concat(steps...)
}

func (all besides) Reveals() string { return all[0].Reveals() }
