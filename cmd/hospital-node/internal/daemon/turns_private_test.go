package daemon

import (
	"bytes"
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/rounds"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

const privateTraining = "dictionary = 'dictionary.toml'\n[analysis]\nQ = 'nnet(back ~ age, adaptive = TRUE, revision = 6)'\n" +
	"[privacy]\nepsilon = 3\n"

// enlargeTables gives the hospitals enough patients for that training.
func (f *federation) enlargeTables() {
	for i, m := range f.members {
		require.NoError(f.t, m.addTable(i, 300))
	}
}

func TestAPrivateTrainingWaitsForAllAndThenStartsWithAQuorum(t *testing.T) {
	long.SkipIfShortUnlessRacing(t)

	simulate(t, 4, func(t *testing.T, f *federation) {
		f.enlargeTables()
		f.agreeWithoutLast("late", "wait = '10m'\n"+privateTraining)
		time.Sleep(9 * time.Minute)
		require.NoError(t, f.members[0].isIn("late", proposal.Waiting, "starts when H4 is connected"))

		time.Sleep(time.Minute)
		f.each(f.members[:3], (*member).hasResult, "late")
		f.members[3].start()
		f.each(f.members, (*member).hasResult, "late")
		f.checkSameResult(f.members, "late")
	})
}

// observe makes a node call visit with the report of each round that has a sum.
func observe(cfg *rounds.Config, visit func(*rounds.RoundReport)) {
	progress := cfg.Progress
	cfg.Progress = func(p rounds.Progress) {
		progress(p)
		if p.Finished != nil && p.Finished.Unopened == "" {
			visit(p.Finished)
		}
	}
}

// Fresh noise in a second contribution to one sum would be a second release, for which nobody has paid.
func TestAHospitalThatReturnsToAnOpenPrivateSumSendsTheSameBytes(t *testing.T) {
	long.SkipIfShort(t)

	simulate(t, 4, func(t *testing.T, f *federation) {
		var mu sync.Mutex
		sent := map[string][]byte{} // by round and slot
		deals := 0
		returning := f.members[2]
		f.onStudy = func(m *member, _ string, cfg *rounds.Config) {
			cfg.Hooks.Outgoing = func(data []byte) [][]byte {
				mu.Lock()
				defer mu.Unlock()
				if message, err := protocol.DecodeMessage(data); m == returning && err == nil && message.From == 3 {
					key := fmt.Sprint(message.Round, message.Slot)
					if sent[key] != nil && !bytes.Equal(sent[key], data) {
						t.Errorf("%s sends two different messages for %s", m.name, key)
					}
					sent[key] = bytes.Clone(data)
					if message.Round == 0 && message.Slot == (protocol.Slot{Phase: protocol.Deal}) {
						deals++
					}
				}
				return [][]byte{data}
			}
		}

		f.enlargeTables()
		f.agreeWithoutLast("turns", "wait = '1m'\nsmallest_set = 4\n"+privateTraining) // the first sum stays open for the last
		f.until(func() error { return f.members[0].isIn("turns", proposal.Running, "") })
		time.Sleep(15 * time.Second)
		for range 3 {
			returning.restart()
			time.Sleep(15 * time.Second)
		}
		f.members[3].start()
		f.each(f.members, (*member).hasResult, "turns")
		f.checkSameResult(f.members, "turns")

		if deals < 2 {
			t.Errorf("%s has sent its first contribution %d times, so nothing was compared", returning.name, deals)
		}
	})
}

// The last hospital comes late and the third then drops out, so the last is needed for the quorum. All restart in between.
func TestOneWaitCoversTheStartAndThePreparationAcrossRestarts(t *testing.T) {
	long.SkipIfShort(t)

	simulate(t, 4, func(t *testing.T, f *federation) {
		var hangs atomic.Bool
		leaver := f.members[2]
		f.onStudy = func(m *member, _ string, cfg *rounds.Config) {
			cfg.Hooks.BeforeRound = func(ctx context.Context, round uint64) error {
				if m == leaver && round > 0 {
					hangs.Store(true)
					<-ctx.Done()
				}
				return ctx.Err()
			}
		}
		remaining := []*member{f.members[0], f.members[1], f.members[3]}
		restartAll := func(members []*member) {
			for _, m := range members {
				m.restart()
			}
			time.Sleep(30 * time.Second)
		}

		f.enlargeTables()
		f.agreeWithoutLast("once", "wait = '6m'\n"+privateTraining)
		time.Sleep(time.Minute)
		listed, err := f.members[0].client.Look(t.Context(), "once")
		require.NoError(t, err)
		end := listed.Health.StartsBy
		until := end.Format(" until 2 January, 15:04 UTC")
		restartAll(f.members[:3])
		require.NoError(t, f.members[0].isIn("once", proposal.Waiting, "waits for H4"+until))

		time.Sleep(time.Until(end) - 3*time.Minute)
		f.members[3].start()
		await.Until(t, "the first sum is over", hangs.Load)
		leaver.stop()
		restartAll(remaining)
		time.Sleep(time.Until(end) - 10*time.Second)
		for _, m := range remaining {
			require.NoError(t, m.isIn("once", proposal.Running, "waits for H3"+until))
		}

		time.Sleep(90 * time.Second)
		for _, m := range remaining {
			require.NoError(t, m.hasResult("once"))
		}
	})
}
