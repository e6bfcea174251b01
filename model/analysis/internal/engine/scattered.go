package engine

import "consilium/model/disclosure"

// Scattered is a derived group that could be large enough through one or two patients at each of many hospitals. Only whether it is
// gets revealed, and if so the number of patients: see [disclosure.Empty].
type Scattered struct {
	Group  int
	Places int // slots for patients at the hospitals that reported none
	Order  int // of the matrix: one more than the slots that may be empty
}

// maxOrder keeps a matrix in a few thousand numbers.
const maxOrder = 64

// Scattered returns the groups that need this check.
func (spec *Spec) Scattered(state State) (list []Scattered) {
	for i, g := range spec.Groups {
		s := reportedSize(state, i)
		if !g.IsDerived() || s.Left() >= disclosure.FewestPatients {
			continue
		}

		// Each hospital that reported no patient may hide up to disclosure.Places. The group is large enough if at least needed of
		// these slots are filled, which is when the summed matrix, whose rank is the number of empty slots, is singular.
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
