package curve

import (
	"fmt"
	"slices"

	"consilium/internal/base/words"
)

// NameUnlearned sets Unlearned from UnlearnedNumbers, given the names of all members in the order of the roster. It skips the members
// that are not among Hospitals, since they have no patients.
func (r *Report) NameUnlearned(members []string) {
	r.Unlearned = nil
	for i, name := range members {
		if slices.Contains(r.UnlearnedNumbers, i+1) && slices.Contains(r.Hospitals, name) {
			r.Unlearned = append(r.Unlearned, name)
		}
	}
}

// unlearnedCautions warns of a training that has ended without a recent gradient of every hospital.
func (r Report) unlearnedCautions() []string {
	if r.Unlearned == nil {
		return nil
	}
	return []string{fmt.Sprintf("The training ended before it had learned enough from %s.", words.And(words.Names(r.Unlearned))),
		"Its model can therefore be far from that of all patients together."}
}
