package service

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/policy"
	"consilium/node/study/proposal"
	"consilium/protocol"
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

// inBook lets read look at the only study of a hospital, in the main loop.
func (f *federation) inBook(i int, read func(*proposal.Study)) {
	f.t.Helper()
	f.alter(i, func(s *Service) { read(s.book.Studies()[0]) })
}

func TestAHospitalThatLeavesOverADisclosureRuleSaysThatItHadBegun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		stalled := f.stall(3, 1)
		newEnding(t, f, networkOf("rounds = 4")).answerAll(endingName, 1, 2, 3)
		stalled()

		f.end(3)
		require.NoError(t, os.WriteFile(filepath.Join(f.Homes[3], policy.File), []byte("[require]\nnoise = true\n"), 0o600))
		f.start(3)
		f.until(3, endingName, "is left", func(l Listed) bool { return l.Mine == "no" || l.State.Closed() })
		f.inBook(3, func(study *proposal.Study) {
			if said := study.Said(4); !said.Begun || said.Follows || said.Reason != proposal.BreaksRule+"noise" {
				t.Errorf("it has signed %+v, want a no with Begun that names the rule", said)
			}
		})
	})
}

func TestOnlyAMemberThatHasNeverBegunClearsEveryRound(t *testing.T) {
	for _, c := range []struct {
		no     proposal.Statement
		clears bool
	}{
		{proposal.Statement{Reason: "no reason given"}, true},
		{proposal.Statement{Reason: "rejected by H3", Follows: true, After: true}, true},
		{proposal.Statement{Reason: "no reason given", Begun: true}, false},
		{proposal.Statement{Reason: "H2 could not compute it: internal error", Follows: true, Begun: true}, false},

		// These are the words of earlier releases, which must not follow a change of the constants.
		{proposal.Statement{Reason: "it breaks a disclosure rule of this hospital: noise"}, false},
		{proposal.Statement{Reason: "it is beyond a limit of this hospital: patients"}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := newFederation(t, 3)
			f.propose(0, "name = 'pilot'\n"+small)
			rejecter := f.services[1].hospital

			f.alter(0, func(s *Service) {
				study := s.book.Studies()[0]
				c.no.Study = study.ID
				c.no.Stage = proposal.No
				_, errs := s.book.Add(s.book.Sign(proposal.Notice{By: 2, Statement: &c.no}, rejecter.Sign))

				if got := rejectedOutright(study, []protocol.Party{2, 3}); errs != nil || got.Has(2) != c.clears || got.Has(3) {
					t.Errorf("after %+v the rounds are cleared by %v; want the second hospital among them: %v (%v)", c.no, got.Parties(), c.clears, errs)
				}
			})
		})
	}
}
