package secagg

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/store"
)

func (f federation) joinSome(series string, members ...int) (peers []*Peer) {
	for _, i := range members {
		peers = append(peers, f.joinSeries(series, i))
	}
	return peers
}

// sumAndLeave has the members join a series for one round.
func (f federation) sumAndLeave(series string, round int, members ...int) Result {
	peers := f.joinSome(series, members...)
	result := f.sum(round, peers...)
	time.Sleep(time.Second) // for the descriptions of the next round
	for _, p := range peers {
		crash(p)
	}
	return result
}

func (f federation) allWait(round int, peers ...*Peer) {
	var all sync.WaitGroup
	for _, p := range peers {
		all.Go(func() { f.waits(p, round, 30*time.Second) })
	}
	all.Wait()
}

// forget sets a member's home back to before its first series.
func (f federation) forget(i int) {
	require.NoError(f.t, os.RemoveAll(filepath.Join(f.Homes[i], "studies")))
}

func (f federation) restore(i int) {
	f.forget(i)
	require.NoError(f.t, store.MarkRestored(f.Homes[i], time.Now()))
}

func TestColludersRaiseTheQuorum(t *testing.T) {
	long.SkipIfShort(t)

	virtually(t, 6, "masked", func(t *testing.T, f federation) {
		f.cfg.Colluders = 4
		f.cfg.Node = f.Options(5)
		if _, err := Join(f.Homes[5], "test", f.cfg); !strings.Contains(fmt.Sprint(err), "at most 3") {
			t.Errorf("four colluders among six: got %v, want a refusal", err)
		}

		f.cfg.Colluders = 3
		peers := f.joinSome("test", 0, 1, 2, 3)
		f.allWait(1, peers...)
		f.sum(1, append(peers, f.join(4))...)
	})
}

// The first member is restored, the second has left, the third arrives late, and the rest go back to earlier copies of their homes.
func TestARestoreGivesTheColludersNoSecondSum(t *testing.T) {
	long.SkipIfShort(t)

	for _, colluders := range [][]int{{3}, {3, 4}} {
		virtually(t, 3+len(colluders), "shamir", func(t *testing.T, f federation) {
			f.cfg.Colluders = len(colluders)
			first := f.sumAndLeave("test", 1, append([]int{0, 1}, colluders...)...)
			f.restore(0)
			for _, i := range colluders {
				f.forget(i)
			}

			peers := f.joinSome("test", append([]int{0, 2}, colluders...)...)
			f.allWait(1, peers...)
			f.join(1)
			f.expect(peers[0], 1, first)
		})
	}
}

func TestARestoreIsRememberedAfterOtherSeries(t *testing.T) {
	long.SkipIfShort(t)

	virtually(t, 4, "shamir", func(t *testing.T, f federation) {
		f.sumAndLeave("paused", 1, 0, 1, 2, 3)
		f.restore(0)
		f.sumAndLeave("other", 1, 0, 1, 2, 3)
		f.sumAndLeave("new, with one away", 1, 0, 1, 2)

		peers := f.joinSome("paused", 0, 1, 2, 3)
		time.Sleep(10 * time.Second)
		f.expect(peers[0], 2, f.sum(2, peers[1:]...)) // it has described that round before, and sits it out
		for _, home := range f.Homes {
			if evidence, _ := os.ReadDir(filepath.Join(home, "evidence")); len(evidence) > 0 {
				t.Errorf("there is evidence against an honest member: %v", evidence)
			}
		}
	})
}
