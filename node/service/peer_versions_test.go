package service

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/record"
	"consilium/node/study"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// An older member hears nothing of a study that it could not read, and the others name it. It takes part once it has upgraded.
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
		for _, i := range []int{2, 3} {
			f.wait(i, name, proposal.Asked)
			f.answer(i, name, true)
		}
		for _, i := range []int{1, 2, 3} {
			f.waitFor(i, name, func(l Listed) bool {
				return l.State == proposal.Asked && strings.Contains(l.Now, "It waits until H1 installs version")
			})
		}
		time.Sleep(2 * exchangeInterval)
		if all, err := f.services[0].List(t.Context()); len(all) > 0 || err != nil {
			t.Errorf("the older member lists %+v (%v), want nothing", all, err)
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
		f.answerAll(name, 0)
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

// announce leaves a version at one hospital as identify would, on behalf of another that has been stopped.
func (f *federation) announce(at, from int, version string) {
	time.Sleep(time.Second) // its real announcement may still be on its way
	h := f.services[at].hospital
	require.NoError(f.t, h.Host.Peerstore().Put(h.PeerID(protocol.Party(from+1)), "AgentVersion", "hospital-node/"+version))
}

func TestTheReleaseOfAnOfflineMemberOutlastsARestart(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		name := f.propose(0, small)
		f.end(3)
		f.announce(0, 3, "0.17.0")
		f.end(0)
		f.start(0)

		const want = "H4 runs version 0.17.0 of the program, and must install"
		if now := f.wait(0, name, proposal.Asked).Now; !strings.Contains(now, want) || strings.Count(now, "must install") != 1 {
			t.Errorf("the open study says %q, want only %q", now, want)
		}

		f.start(3)
		f.until(0, name, "notices the upgrade", func(l Listed) bool { return !strings.Contains(l.Now, "must install") })
	})
}

func TestAStudyThatAwaitsApprovalsAlsoNamesItsOlderProposer(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		name := f.propose(0, small)
		f.wait(1, name, proposal.Asked)
		for _, i := range []int{0, 2} {
			f.end(i)
			f.announce(1, i, "0.17.0")
		}

		now := f.wait(1, name, proposal.Asked).Now
		if !strings.Contains(now, "H1 runs version 0.17.0") || !strings.Contains(now, "H3 runs version 0.17.0") {
			t.Errorf("got %q, want both older members", now)
		}
	})
}

func TestARunningStudyNamesAnOlderMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		name := f.propose(0, "needs = 3\n"+small)
		f.end(3)
		f.announce(0, 3, "0.17.0")
		f.slowDown(1, time.Minute)
		f.answerAll(name, 1, 2)

		const want = "H4 runs version 0.17.0 of the program, and must install"
		if now := f.wait(0, name, proposal.Running).Now; !strings.Contains(now, want) {
			t.Errorf("got %q, want %q", now, want)
		}
	})
}
