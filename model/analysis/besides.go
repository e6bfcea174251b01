package analysis

// sideBySide are analyses of one question that are computed in the same rounds, to be compared. The first is the question itself.
type sideBySide []namedMethod

type namedMethod struct {
	name string // before what is known of it; "" is the question itself
	Method
}

// ownState returns what is known of one analysis. All share what is known of the question's patients.
func (b namedMethod) ownState(state State) State {
	if b.name == "" {
		return state
	}
	own := state.part(b.name)
	for _, name := range []string{KEY("rows"), KEY("strata"), KEY("hospitals")} {
		if state[name] != nil {
			own[name] = state[name]
		}
	}
	return own
}

// Step advances all methods that have not finished.
func (all sideBySide) Step(state State) Step {
	steps := make([]Step, len(all))
	for i, b := range all {
		s := b.Step(b.ownState(state))
		if steps[i] = s; b.name != "" {
			steps[i].Apply = func(state State, sum []float64) (State, error) {
				own, err := s.Apply(b.ownState(state), sum)
				return state.join(b.name, own), err
			}
		}
	}
	return concat(steps...)
}

func (all sideBySide) Reveals() string { return all[0].Reveals() }
