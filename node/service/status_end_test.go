package service

import (
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/test/require"
	"consilium/node/record"
	"consilium/node/study/proposal"
)

func TestAWithdrawnHospitalDoesNotListItsModelAsFinished(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := federationWithTables(t, 4)
		var stalled []func()
		for i := range f.Homes {
			stalled = append(stalled, f.stall(i, 16))
		}
		f.agree(defaultTraining(endingName, "", 3))
		for _, wait := range stalled {
			wait()
		}

		f.answer(3, endingName, false)
		f.until(3, endingName, "has its model so far", func(l Listed) bool { return l.StoppedAfter > 0 })
		for i := range 3 {
			f.end(i)
			f.start(i)
		}
		if l := f.wait(0, endingName, proposal.Finished); !l.HasFinishedHere() || l.Now != "Finished." {
			t.Errorf("a hospital that has stayed lists %q", l.Now)
		}

		l := f.wait(3, endingName, proposal.Finished)
		expectText(t, "the list", l.Now, "The others finished without H4. Its own model is that of round", "not the final one")
		if l.HasFinishedHere() || l.Ended.By != "h4" || l.Ended.Act != record.ActWithdrew || strings.Contains(l.Summary, "AUC") {
			t.Errorf("want a withdrawal and no figures, got %+v and %q", l.Ended, l.Summary)
		}
		if reports, err := f.services[3].Training(t.Context(), endingName, 0); err != nil || strings.Contains(reports[0].Caution, "yet to confirm") {
			t.Errorf("its report awaits the others: %+v, %v", reports, err)
		}
		if _, err := f.services[3].Results(t.Context(), endingName, ResultsView{}); err == nil || !strings.Contains(err.Error(), l.Now) {
			t.Errorf("its results give %v, want %q", err, l.Now)
		}
	})
}

func TestAWithdrawalBeforeTheStartIsNoRejection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		name := f.propose(0, "name = 'pilot'\nneeds = 'all'\n"+small)
		f.answerAll(name, 1)
		synctest.Wait()
		for i := range f.Homes {
			f.until(i, name, "has the approval", func(l Listed) bool { return l.Decisions[1].Act == record.ActApproved })
		}
		f.answer(1, name, false)

		for i, home := range f.Homes {
			if l := f.wait(i, name, proposal.Over); l.Now != "H2 withdrew: “a reason”" {
				t.Errorf("hospital %d lists %q", i+1, l.Now)
			}
			synctest.Wait()
			events, err := record.Read(home)
			require.NoError(t, err)
			for _, e := range events {
				if e.Follows && strings.Contains(e.Reason, "rejected") {
					t.Errorf("hospital %d has recorded %q", i+1, e.Sentence())
				}
			}
		}
	})
}
