package service

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/test/require"
	"consilium/node/study/proposal"
)

func TestATrainingIsNotProposedWithoutAChoice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newFederation(t, 3).services[0]
		for _, isDraft := range []bool{false, true} {
			_, err := s.Propose(t.Context(), Wanted{Files: filesOf("pilot", small), Draft: isDraft})
			if err == nil || !strings.Contains(err.Error(), "--privacy or --exact") {
				t.Errorf("draft %v: got %v, want the choice", isDraft, err)
			}
		}
		if all, err := s.List(t.Context()); err != nil || len(all) > 0 {
			t.Errorf("got %v, %v, want no study", all, err)
		}
	})
}

// The proposer's choice, by its flag or by its file, binds nobody else.
func TestEachApproverConsentsToAnExactTraining(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		for name, w := range map[string]Wanted{
			"flag":  {Files: filesOf("flag", small), Accept: exactly},
			"key":   {Files: filesOf("key", "exact = true\n"+small)},
			"draft": {Files: filesOf("draft", "exact = true\n"+small), Accept: exactly, Draft: true},
		} {
			shown, err := f.services[0].Propose(t.Context(), w)
			require.NoError(t, err)
			approver := 0
			if !w.Draft {
				approver = 1
				f.wait(approver, name, proposal.Asked)
			}
			if isApproved := shown.Mine == "yes"; isApproved == w.Draft {
				t.Errorf("%s: the proposer's answer is %q", name, shown.Mine)
			}

			client := NewClient(f.Homes[approver])
			_, err = client.Answer(t.Context(), name, Reply{Approve: true, Hash: shown.Hash})
			if refusal, ok := errors.AsType[*ConsentError](err); !ok || Flags(refusal.Missing) != " --exact" {
				t.Errorf("%s: got %v, want a refusal that names --exact", name, err)
			}
			if l, err := client.Look(t.Context(), name); err != nil || l.Mine != "" {
				t.Errorf("%s: after the refusal, got %+v, %v", name, l, err)
			}

			_, err = client.Answer(t.Context(), name, Reply{Approve: true, Hash: shown.Hash, Accept: exactly})
			require.NoError(t, err)
			if !w.Draft { // a repeated approval, which retries a program, asks for nothing new
				_, err = client.Answer(t.Context(), name, Reply{Approve: true, Hash: shown.Hash})
				require.NoError(t, err)
			}
		}
	})
}
