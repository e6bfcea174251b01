//go:build long

package service

import (
	"fmt"
	"testing"
	"testing/synctest"

	"consilium/node/study/proposal"
)

// A hospital that was away while another one proposed more studies than it may replace in an hour, all of which are
// over, comes to know them all at once.
func TestManyStudiesAreNoFlood(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		f.end(3)
		for i := range maxReplacements + 10 {
			name := f.propose(0, fmt.Sprintf("name = \"study-%d\"\n%s", i, small))
			f.wait(1, name, proposal.Asked)
			f.answer(1, name, true) // what people have answered is kept
			f.answer(0, name, false)
			f.wait(0, name, proposal.Over)
		}
		last := f.propose(0, "name = \"last\"\n"+small)
		f.start(3)
		f.wait(3, last, proposal.Asked)
		if refused := f.services[3].hospital.Refusals(); len(refused) > 0 {
			t.Errorf("it takes what others have proposed for a flood: %v", refused)
		}
	})
}
