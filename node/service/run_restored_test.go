package service

import (
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/long"
	"consilium/node/proposal"
)

func TestANewStudyOfARestoredHomeWaitsForNoAbsentMember(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		f.end(3)
		f.backUp(2)()

		name := f.propose(0, "name = 'new'\nneeds = 3\n"+small)
		f.answerAll(name, 1, 2)
		f.wait(2, name, proposal.Finished)
	})
}

// The restored hospital has described the round, so it has to sit it out and second the votes to give it up.
func TestARestoredHomeWaitsForNoMemberThatHasRejected(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		f.slowDown(2, 4*time.Second)
		name := f.propose(0, "name = 'old'\nneeds = 3\n"+small)
		f.wait(3, name, proposal.Asked)
		f.answer(3, name, false)
		f.answerAll(name, 2)
		restore := f.backUp(2)
		f.answerAll(name, 1)

		f.until(0, name, "trains", func(l Listed) bool { return l.Round > 1 })
		time.Sleep(time.Second)
		restore()
		f.wait(2, name, proposal.Finished)
	})
}
