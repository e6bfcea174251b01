package engine

import "consilium/model/disclosure"

// Scattered is a derived group that looks too small in the first sum, where hospitals report one or two such patients as none, and that
// could be large enough through these hidden patients. A private threshold test ([disclosure.Empty]) then reveals their number if it
// suffices, and nothing otherwise.
type Scattered struct {
	Group int
	Slots int // for patients at the hospitals that reported none
	Order int // of the matrix: one more than the slots that may be empty
}

// maxOrder limits a matrix to 4,096 numbers. A group that would need a larger one is not tested, and counts as too small.
const maxOrder = 64

// Scattered returns the groups that need this check.
func (spec *Spec) Scattered(state State) (list []Scattered) {
	for i, g := range spec.Groups {
		if !g.IsDerived() {
			continue
		}
		s := reportedSize(state, i)
		if s.Left() >= disclosure.FewestPatients {
			continue
		}

		// Each hospital that reported no patient may hide up to disclosure.Places. The group is large enough if at least needed of
		// these slots are filled, which is when the summed matrix, whose rank is the number of empty slots, is singular.
		slots := disclosure.Places * int(state.Scalar(KeyHospitals)-s.Hospitals())
		needed := disclosure.FewestPatients - int(s.Left())
		if s.Hospitals() == 0 {
			needed += disclosure.Places // those of the hospital that is taken away
		}
		if order := slots - needed + 1; order > 0 && order <= maxOrder {
			list = append(list, Scattered{i, slots, order})
		}
	}
	return list
}
