package service

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/record"
	"consilium/node/study"
	"consilium/node/study/proposal"
)

// A hospital of a version that computes a study differently, and says nothing of that, as 0.1.0 does, hears of no
// approval. So it sends nothing, and the others say for which version they wait. All begin when it has upgraded.
func TestAStudyWaitsForVersions(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		f.end(0)
		f.older = true
		f.start(0)
		await.Until(t, "the others have heard of the older version", func() bool {
			for _, s := range f.services[1:] {
				s.peers.presence.Lock()
				older := s.peers.isIncompatible(1, study.Task)
				s.peers.presence.Unlock()
				if !older {
					return false
				}
			}
			return true
		})
		name := f.propose(1, "name = \"pilot\"\n"+small)
		for _, i := range []int{0, 2, 3} {
			f.wait(i, name, proposal.Asked)
			f.answer(i, name, true)
		}
		for _, i := range []int{1, 2, 3} {
			f.waitFor(i, name, func(l Listed) bool {
				return l.State == proposal.Waiting && strings.HasPrefix(l.Now, "It waits until") && strings.Contains(l.Now, "version")
			})
		}
		if l := f.wait(0, name, proposal.Asked); l.Mine != "yes" {
			t.Errorf("the older version hears of approvals: %+v", l)
		}
		for _, home := range f.Homes {
			events, err := record.Read(home)
			require.NoError(t, err)
			for _, e := range events {
				if e.Kind == record.Began || e.Kind == record.Round {
					t.Errorf("something was sent: %+v", e)
				}
			}
		}
		f.end(0)
		f.older = false
		f.start(0)
		for i := range 4 {
			f.wait(i, name, proposal.Finished)
		}
		f.sameResults(name, 0, 1, 2, 3)
	})
}

// waitFor waits until a study is as it should be at a hospital.
func (f *federation) waitFor(i int, name string, right func(Listed) bool) {
	f.t.Helper()
	await.State(f.t, name+" is as expected", func() ([]Listed, bool) {
		all, err := f.services[i].List(f.t.Context())
		require.NoError(f.t, err)
		return all, slices.ContainsFunc(all, func(l Listed) bool { return l.Name == name && right(l) })
	})
}
