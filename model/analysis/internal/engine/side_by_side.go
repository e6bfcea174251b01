package engine

// SideBySide runs several methods in the same rounds, such as a model and the nested models of its likelihood ratio tests. The first
// answers the question itself.
type SideBySide []namedMethod

type namedMethod struct {
	Name string // prefix of its state; "" for the question itself
	Method
}

// OwnState returns the state of one method: its own part, plus the counts of patients and hospitals, which all methods share.
func (b namedMethod) OwnState(state State) State {
	if b.Name == "" {
		return state
	}
	own := state.Part(b.Name)
	for _, name := range []string{KeyRows, KeyStrata, KeyHospitals} {
		if state[name] != nil {
			own[name] = state[name]
		}
	}
	return own
}

// Step advances all methods that have not finished.
func (all SideBySide) Step(state State) Step {
	steps := make([]Step, len(all))
	for i, b := range all {
		s := b.Step(b.OwnState(state))
		steps[i] = s
		if b.Name != "" {
			steps[i].Apply = func(state State, sum []float64) (State, error) {
				own, err := s.Apply(b.OwnState(state), sum)
				return state.Join(b.Name, own), err
			}
		}
	}

	return Concat(steps...)
}

func (all SideBySide) Reveals() string { return all[0].Reveals() }
