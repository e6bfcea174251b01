package rounds

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	encryption "filippo.io/age"

	"consilium/internal/test/require"
	"consilium/node/backup"
	"consilium/node/driver"
	"consilium/node/store"
	"consilium/protocol"
)

// Hospital 4 misses rounds 20 to 39 of a training. A later study, which begins with first sums alone in memory, reaches those models.
func TestASumAmidALongTrainingBarsOtherSets(t *testing.T) {
	rememberingSums(t, func(t *testing.T, k *keepers) {
		all, three := protocol.AllOf(4), protocol.AllOf(3)
		attempt := func(round int) driver.Attempt {
			return driver.Attempt{Round: uint64(round), State: fmt.Append(nil, "model-", round)}
		}
		open := func(home string) guard {
			table := filepath.Join(home, "table")
			s, err := OpenSums(home, table, table, k.Roster, k.study)
			require.NoError(t, err)
			s.computedAt = func(state []byte) string { return string(state) }
			require.NoError(t, s.Allowed(nil))
			if n := len(s.past.sums); n > 0 {
				t.Errorf("%d sums at models are in memory before the study has reached one, want none", n)
			}
			return guard{&part{Sums: s}}
		}

		running := open(k.Homes[0])
		for round := range 60 {
			_, err := running.Restrict(attempt(round))
			require.NoError(t, err)
			require.NoError(t, running.Sums.record(uint64(round), []protocol.Set{all, three, all}[round/20]))
		}

		rechecked := open(k.Homes[0])
		_, err := rechecked.Restrict(attempt(0))
		require.NoError(t, errors.Join(err, rechecked.Sums.Allowed(nil)))

		for when, g := range map[string]guard{
			"in the same run":      running,
			"after a restart":      open(k.Homes[0]),
			"after a second check": rechecked,
			"after a restore":      open(restoreElsewhere(t, k.Homes[0])),
		} {
			for round, want := range map[int][2]bool{10: {true, false}, 30: {false, true}, 50: {true, false}, 60: {true, true}} {
				a := attempt(round)
				g.Foresee(attempt(30).State) // as before a state transfer, which leads to another state
				if round == 10 {
					g.Foresee(a.State)
				}
				rule, err := g.Restrict(a)
				require.NoError(t, err)
				if got := [2]bool{rule.Admits(all), rule.Admits(three)}; got != want {
					t.Errorf("%s, model %d admits four and three hospitals: %v, want %v", when, round, got, want)
				}
			}

			// A sum that must be the only one at its model may be resumed in its own round, but not repeated in another.
			once := attempt(30)
			once.Step.Once = true
			_, errResumed := g.Restrict(once)
			once.Round++
			if _, err := g.Restrict(once); errResumed != nil || !errors.As(err, new(*SetError)) {
				t.Errorf("%s: resuming gives %v and repeating %v, want only the second refused", when, errResumed, err)
			}
		}
	})
}

func restoreElsewhere(t *testing.T, home string) (restored string) {
	key, err := encryption.GenerateHybridIdentity()
	require.NoError(t, err)
	file := filepath.Join(t.TempDir(), "backup")
	_, err = backup.Save(file, home, backup.About{Time: time.Now()}, key.Recipient())
	require.NoError(t, err)

	archive, err := os.Open(file)
	require.NoError(t, err)
	defer archive.Close()
	restored = t.TempDir()
	_, _, err = backup.Restore(archive, restored, key)
	require.NoError(t, err)
	return restored
}

func TestIndexOfALongTrainingIsSmall(t *testing.T) {
	heap := func() int {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int(stats.HeapAlloc)
	}

	const sums = 50_000
	before := heap()
	var index sumIndex
	for round := range sums {
		index.add(store.Sum{Study: "long", At: fmt.Sprintf("%064d", round), Members: []store.Member{{Key: "1", Name: "north"}}})
	}
	if each := (heap() - before) / sums; each > 180 {
		t.Errorf("a sum takes %d bytes, want about 90", each)
	}
	runtime.KeepAlive(index)
}
