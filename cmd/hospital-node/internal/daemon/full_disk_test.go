package daemon

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"consilium/internal/base/durable"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/record"
	"consilium/node/results/resultdir"
	"consilium/node/service"
	"consilium/node/study/proposal"
)

// failEachWrite runs a scenario once for each k, with the first hospital's disk full from its k-th write after the call of fill. Some
// seconds later the operator makes room, and in every other case restarts the node before and after that. The scenario must succeed all
// the same. Except in a long run, only one k is drawn, up to the number of writes that the scenario usually has.
func failEachWrite(t *testing.T, hospitals int, usualWrites int64, scenario func(f *federation, fill func())) {
	long.SkipIfShort(t)
	seed := long.Seed(t)

	failWrite := func(k int64, restarts bool) (reached bool) {
		reached = true // -run may leave this case out
		t.Run(fmt.Sprintf("write=%d,restart=%v", k, restarts), func(t *testing.T) {
			simulate(t, hospitals, func(t *testing.T, f *federation) {
				victim := f.members[0]
				writes := new(atomic.Int64)
				makeRoom := func() {}
				defer func() {
					reached = writes.Load() >= k
					makeRoom()
				}()
				scenario(f, func() { writes, makeRoom = victim.fillFrom(k, restarts) })

				makeRoom()
				victim.restart()
				_, err := victim.client.List(t.Context())
				require.NoError(t, err)
				f.checkHomes()
			})
		})
		return reached
	}

	if !long.Run() {
		failWrite(1+rand.New(rand.NewPCG(seed, 0)).Int64N(usualWrites), true)
		return
	}

	takes := long.Thin(t, 5)
	for k := int64(1); k < maxWrites; k++ {
		if takes() && !failWrite(k, (seed+uint64(k))%2 == 0) {
			return
		}
	}
}

// maxWrites ends failEachWrite when -run selects none of the later cases.
const maxWrites = 1000

// fillFrom makes the hospital's writes fail from the k-th on, until the test has waited for three seconds or calls makeRoom.
func (m *member) fillFrom(k int64, restarts bool) (writes *atomic.Int64, makeRoom func()) {
	var fullSince atomic.Pointer[time.Time]
	writes = new(atomic.Int64)
	makeRoom = durable.SimulateFull(m.dir, func(name string) bool {
		n := writes.Add(1)
		if n == k {
			m.t.Log("the disk fills at", strings.TrimPrefix(name, m.dir))
			fullSince.Store(new(time.Now()))
		}
		return n >= k
	})

	m.onPoll = func() {
		if since := fullSince.Load(); since == nil || time.Since(*since) < 3*time.Second {
			return
		}

		fullSince.Store(nil)
		if restarts {
			m.restart() // it has to start on a full disk
			m.stop()    // before there is room, so that what it has not written is lost
		}
		makeRoom()
		m.start()
	}
	return writes, makeRoom
}

func TestEveryWriteOfAStudyMayFail(t *testing.T) {
	for name, c := range map[string]struct {
		text     string
		proposer int
	}{
		"own question":     {question, 0},
		"foreign training": {training, 1},
	} {
		t.Run(name, func(t *testing.T) {
			failEachWrite(t, 3, 190, func(f *federation, fill func()) {
				fill()
				victim := f.members[0]
				f.run(slices.Concat(f.members[c.proposer:], f.members[:c.proposer]), "pilot", c.text)
				f.until(func() error { return victim.delete("pilot") })
				f.each(f.members, (*member).isClean, "pilot")

				for _, kind := range []record.Kind{record.Asked, record.Answered, record.Began, record.Removed} {
					if victim.recorded(kind, "pilot") == 0 {
						f.t.Errorf("the record lacks the event %q", kind)
					}
				}
			})
		})
	}
}

func TestEveryWriteOfAChangeOfMembersMayFail(t *testing.T) {
	for name, proposer := range map[string]int{"own": 0, "foreign": 1} {
		t.Run(name, func(t *testing.T) {
			failEachWrite(t, 4, 20, func(f *federation, fill func()) {
				fill()
				var code string
				remaining := f.members[:3]
				f.until(func() (err error) { code, err = f.members[proposer].remove(f.members[3]); return err })
				f.each(remaining, (*member).confirm, code)
				f.each(remaining, (*member).hasRoster, code)

				f.until(func() error { return f.members[0].propose("pilot", training) })
				f.each(remaining, (*member).knows, "pilot")
			})
		})
	}
}

func TestEveryWriteOfAStoppedTrainingMayFail(t *testing.T) {
	failEachWrite(t, 4, 30, func(f *federation, fill func()) {
		victim, others := f.members[0], f.members[1:]
		f.agree(append(slices.Clone(others), victim), "pilot", network)
		f.until(func() error { return victim.hasTrained("pilot", 1) })
		victim.stop()
		behind := victim.results("pilot").Round
		f.until(func() error { return others[0].hasTrained("pilot", behind+2) })
		require.NoError(f.t, others[0].reject("pilot"))

		fill()
		victim.start()
		f.until(func() error {
			own, latest := victim.results("pilot"), others[1].results("pilot")
			if latest.Why == "" || own.Round != latest.Round || !bytes.Equal(victim.model("pilot"), others[1].model("pilot")) {
				return fmt.Errorf("it has the model of round %d, want that of round %d", own.Round, latest.Round)
			}
			return victim.isClean("pilot")
		})
	})
}

// results reads the description of a study's results, which is empty while there are none.
func (m *member) results(name string) (about resultdir.About) {
	text, err := durable.ReadFile(filepath.Join(m.dir, "results", name, resultdir.AboutFile))
	if text != nil {
		err = json.Unmarshal(text, &about)
	}
	require.NoError(m.t, err)
	return about
}

func (m *member) model(name string) []byte {
	model, err := os.ReadFile(filepath.Join(m.dir, "results", name, "model.safetensors"))
	require.NoError(m.t, err)
	return model
}

func (m *member) hasTrained(name string, rounds int) error {
	if got := m.results(name).Round; got < rounds {
		return fmt.Errorf("%s has trained %d rounds, want %d", m.name, got, rounds)
	}
	return nil
}

func TestADecisionThatIsNotStoredReachesNobody(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		victim, peer := f.members[0], f.members[1]
		require.NoError(t, peer.propose("pilot", training))
		f.each(f.members, (*member).knows, "pilot")

		defer durable.SimulateFull(victim.dir, func(name string) bool { return strings.Contains(name, "notices-") })()
		for _, err := range []error{victim.approve("pilot"), victim.propose("second", training)} {
			if err == nil || !strings.Contains(err.Error(), "make room") {
				t.Errorf("got %v, want the advice to make room", err)
			}
		}

		time.Sleep(30 * time.Second) // for several exchanges
		require.NoError(t, peer.lists("pilot", func(l *service.Listed) bool { return l.Answers[victim.name] == nil }))
		if peer.knows("second") == nil {
			t.Error("a peer has the proposal")
		}
	})
}

func TestAStudyDoesNotGoOnUnrecorded(t *testing.T) {
	long.SkipIfShort(t)

	simulate(t, 3, func(t *testing.T, f *federation) {
		m := f.members[0]
		var hasBegun atomic.Bool
		f.agree(f.members[:2], "pilot", training)
		makeRoom := durable.SimulateFull(m.dir, func(name string) bool {
			if strings.HasSuffix(name, ".log") {
				hasBegun.Store(true)
			}
			return hasBegun.Load() && filepath.Base(name) == record.File
		})
		f.each(f.members[2:], (*member).approve, "pilot")

		time.Sleep(10 * time.Second)
		require.NoError(t, f.members[1].lists("pilot", func(l *service.Listed) bool { return l.State == proposal.Running }))
		makeRoom()

		f.each(f.members, (*member).hasResult, "pilot")
		if got, want := m.recordedRounds(), f.members[1].recordedRounds(); !slices.Equal(got, want) {
			t.Errorf("the record has the rounds %v, want %v", got, want)
		}
	})
}

func (m *member) recordedRounds() (rounds []uint64) {
	events, err := record.Read(m.dir)
	require.NoError(m.t, err)
	for _, e := range events {
		if e.Kind == record.Round {
			rounds = append(rounds, *e.Round)
		}
	}
	return slices.Compact(rounds)
}

func TestThereIsRoomToMakeRoom(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		m := f.members[0]
		f.agree(f.members, "pilot", endless)
		f.each(f.members, (*member).computes, "pilot")

		// Each time, the disk is full until the node gives up a part of its reserve.
		for _, command := range []func(string) error{m.reject, m.delete} {
			reserve := len(m.files(".reserve-*"))
			makeRoom := durable.SimulateFull(m.dir, func(string) bool { return len(m.files(".reserve-*")) >= reserve })
			m.restart()
			require.NoError(t, command("pilot"))
			makeRoom()
		}

		require.NoError(t, m.isClean("pilot"))
		if got := m.recorded(record.Removed, "pilot"); got != 1 {
			t.Errorf("the record has %d deletions, want 1", got)
		}
		f.checkHomes()
	})
}
