package service

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/node/job"
	"consilium/node/study"
	"consilium/node/study/proposal"
)

// TestArriving: only a hospital that takes part waits for results, and only until it has them.
func TestArriving(t *testing.T) {
	for _, c := range []struct {
		state   proposal.State
		mine    string
		results string
		want    bool
	}{
		{proposal.Finished, "yes", "", true}, {proposal.Finished, "yes", "results/trial", false}, {proposal.Finished, "no", "", false},
		{proposal.Over, "yes", "", false}, {proposal.Asked, "yes", "", false},
	} {
		if got := (Listed{State: c.state, Mine: c.mine, Results: c.results}).Arriving(); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}

func TestAListingSaysThatResultsAreBeingWritten(t *testing.T) {
	long.SkipIfShortUnlessRacing(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		f.alter(3, func(s *Service) {
			s.writeResults = func(job.Place, string, *study.Study, []byte) error { <-t.Context().Done(); return nil }
		})
		name := f.approved("pilot", "")

		await.Until(t, "H4 writes", func() bool { return f.wait(3, name, proposal.Finished).Saving })
		time.Sleep(time.Minute)
		_, err := NewClient(f.Homes[3]).Results(t.Context(), name, ResultsView{})
		if l := f.wait(3, name, proposal.Finished); !l.Saving || !strings.Contains(fmt.Sprint(err), "have not arrived here yet") {
			t.Errorf("saving is %v, and the results fail with: %v", l.Saving, err)
		}
	})
}
