package engine

import "consilium/model/disclosure"

// Scattered is a group that a study has made, in which one or two patients at each of many hospitals could be enough. Only
// whether they are enough opens, with their number if they are: see [disclosure.Empty].
type Scattered struct {
	Group  int
	Places int // for patients at hospitals that told none
	Order  int // one more than how many places may be empty
}

// maxOrder keeps a matrix in a few thousand numbers.
const maxOrder = 64

// Scattered returns those groups.
func (spec *Spec) Scattered(state State) (list []Scattered) {
	for i, g := range spec.Groups {
		s := reportedSize(state, i)
		if !g.IsDerived() || s.Left() >= disclosure.FewestPatients {
			continue
		}
		places := disclosure.Places * int(state.Scalar(KeyHospitals)-s.Hospitals())
		needed := disclosure.FewestPatients - int(s.Left())
		if s.Hospitals() == 0 {
			needed += disclosure.Places // those of the hospital that is taken away
		}
		if order := places - needed + 1; order > 0 && order <= maxOrder {
			list = append(list, Scattered{i, places, order})
		}
	}
	return list
}
