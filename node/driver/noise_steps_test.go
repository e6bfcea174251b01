package driver

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"consilium/internal/base/durable"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/nodetest"
	"consilium/node/store"
	"consilium/protocol"
)

// chargedSteps is a private training without patients. Its state is the step and the size of the last set. Each hospital writes into
// its own word for which surplus it has sized its noise.
type chargedSteps struct {
	party, parties, steps int
	claims                int // unless it is 0, the size of the last set that this hospital pretends
}

const surplusUnit = 1 << 30

func (w chargedSteps) Start() ([]byte, error) { return []byte{0, 0}, nil }

func (w chargedSteps) Next(state []byte) (Step, bool, error) {
	step := Step{Name: "sum", Length: w.parties, Limit: 1 << 40, Noisy: true, Charged: int(state[0]) + 1, LastSet: int(state[1])}
	if w.claims > 0 {
		step.LastSet = w.claims
	}
	return step, int(state[0]) < w.steps, nil
}

func (chargedSteps) Close() {}

func (w chargedSteps) Update(a Attempt) (protocol.Vector, error) {
	v := make(protocol.Vector, w.parties)
	v[w.party-1] = int64(1+a.Surplus) * surplusUnit
	return v, nil
}

func (w chargedSteps) Apply(state []byte, sum protocol.Vector, _ []protocol.Party) ([]byte, error) {
	return []byte{state[0] + 1, byte(len(surplusesIn(sum)))}, nil
}

// surplusesIn returns the surplus of each hospital in a sum of chargedSteps.
func surplusesIn(sum protocol.Vector) (all []int) {
	for _, word := range sum {
		if word > surplusUnit/2 {
			all = append(all, int((word+surplusUnit/2)/surplusUnit)-1)
		}
	}
	return all
}

// Of seven hospitals, four stop before the last of four sums, and some of these restart from a later round with the first state.
func TestMembersCannotRewindAPrivateTraining(t *testing.T) {
	long.SkipIfShort(t)

	type attack struct {
		name      string
		deviating int
		forged    position
		upgraded  bool // the others have just discarded their round's log
		followed  bool
		opened    bool // the four stop only when the others have sent their openings of the last sum
	}
	first := []byte{0, 0}
	for i, a := range []attack{
		{"a quorum", 4, position{round: 10, state: first}, false, true, false},
		{"a quorum with a retry of a step that was opened", 4, position{round: 4, tries: 1, state: []byte{3, 7}}, false, true, true},
		{"two after an upgrade, with a retry of all rounds", 2, position{round: 4, tries: 4, state: first}, true, true, false},
		{"two", 2, position{round: 4, state: first}, false, false, false},
		{"two after an upgrade, many rounds ahead", 2, position{round: 10, state: first}, true, false, false},
		{"a quorum with a retry of the last sum", 4, position{round: 4, tries: 2, state: []byte{2, 0}}, false, true, false},
	} {
		if i >= 2 && !long.Run() {
			break
		}
		t.Run(a.name, func(t *testing.T) {
			virtually(t, 7, plan{Tick: 100 * time.Millisecond}, func(t *testing.T, f *federation) {
				ctx, cancel := context.WithTimeout(t.Context(), 18*time.Second)
				defer cancel()

				sums := 0
				followed := false
				var all sync.WaitGroup
				for i := range 7 {
					cfg := f.config(i)
					cfg.Work = chargedSteps{party: i + 1, parties: 7, steps: 4}
					cfg.Linger = time.Second
					stop := func(now bool) error {
						if now && i >= 3 {
							time.Sleep(2 * time.Second)
							return errCrash
						}
						return nil
					}
					cfg.Hooks.BeforeRound = func(_ context.Context, round uint64) error { return stop(round == 3 && !a.opened) }
					cfg.Hooks.BeforePhase = func(_ context.Context, round uint64, phase protocol.Phase) error {
						return stop(round == 3 && phase == protocol.Open)
					}
					if a.upgraded && i < 3 {
						require.NoError(t, os.MkdirAll(f.dir(i), 0o700))
						require.NoError(t, durable.WriteJSON(filepath.Join(f.dir(i), restartFile), restart{Round: new(uint64(3))}))
					}
					if i == 0 {
						cfg.Reached = func(r Reached) { followed = followed || r.Round == a.forged.round && r.State[0] == a.forged.state[0] }
						cfg.Progress = func(p Progress) {
							if p.Finished != nil && slices.Contains(p.Finished.Included, 1) {
								sums++
							}
						}
					}

					all.Go(func() {
						if _, err := f.run(ctx, cfg, i); i < 3 || i >= 3+a.deviating || !errors.Is(err, errCrash) {
							return
						}
						files, err := store.RoundFiles(f.dir(i), a.forged.round)
						err = errors.Join(err, durable.WriteFiles(0o600, files...), saveCheckpoint(f.dir(i), a.forged),
							os.Remove(filepath.Join(f.dir(i), stepFile)))
						if err != nil {
							t.Error(err)
						}
						cfg.Hooks = Hooks{}
						_, _ = f.run(ctx, cfg, i) // it ends as it may
					})
				}
				all.Wait()

				if a.opened { // the four could have combined the last sum
					sums++
				}
				if sums < 3 || sums > 4 || followed != a.followed {
					t.Errorf("hospital 1 is in %d sums of a training that has 4; it has followed the forged state: %v", sums, followed)
				}
			})
		})
	}
}

func TestOnlyARoundWithoutASumFreesItsStep(t *testing.T) {
	dealt := protocol.Hash{1}
	other := protocol.Hash{2}
	for _, c := range []struct {
		name        string
		at          uint64   // the round in which the hospital learns of the position
		next        position // after it has contributed to step 5 in round 7
		step        int
		description protocol.Hash
		contributes bool
	}{
		{"a restart", 7, position{round: 7}, 5, dealt, true},
		{"another description of the round", 7, position{round: 7}, 5, other, false},
		{"the next step", 7, position{round: 8}, 6, other, true},
		{"the step again", 7, position{round: 8}, 5, other, false},
		{"its retry", 7, position{round: 8, tries: 1}, 5, other, true},
		{"a later retry", 7, position{round: 10, tries: 3}, 5, other, true},
		{"the retry of a later round", 7, position{round: 10, tries: 2}, 5, other, false},
		{"the retry of a round that it has left with a sum", 8, position{round: 9, tries: 2}, 5, other, false},
		{"a retry of an earlier step", 7, position{round: 8, tries: 1}, 4, other, false},
	} {
		n := &Node{dir: t.TempDir()}
		n.round = 7
		n.step.Charged = 5
		n.describedAs = dealt
		n.more = true
		require.NoError(t, n.spendStep())
		n.round = c.at
		require.NoError(t, n.freeStep(c.next))

		restarted := &Node{dir: n.dir}
		restarted.position = c.next
		restarted.step.Charged = c.step
		restarted.more = true
		require.NoError(t, restarted.loadStepMark())
		if err := restarted.checkStepUnspent(c.description); (err == nil) != c.contributes {
			t.Errorf("%s: %v", c.name, err)
		}
	}
}

func TestAStudyWithoutAMarkStartsFromItsStoredStep(t *testing.T) {
	for _, restored := range []bool{false, true} {
		t.Run(fmt.Sprint("restored ", restored), func(t *testing.T) {
			n := &Node{dir: t.TempDir()}
			if restored {
				require.NoError(t, n.saveStepMark(stepMark{Step: 9, Spent: true, Round: 9}))
				n.restored = true
			}
			n.step.Charged = 5
			n.more = true
			require.NoError(t, n.loadStepMark())

			require.NoError(t, n.checkStepUnspent(protocol.Hash{}))
			n.step.Charged = 4
			if n.checkStepUnspent(protocol.Hash{}) == nil {
				t.Error("it would contribute to an earlier step")
			}
		})
	}
}

// penniless is a guard that can pay for no step.
type penniless struct{ Guard }

func (penniless) Pay(Attempt) error { return os.ErrPermission }

func TestAStepThatCannotBePaidIsNotDealt(t *testing.T) {
	n := &Node{dir: t.TempDir(), hospital: &node.Hospital{Roster: nodetest.Honest(t, 3).Roster}}
	n.cfg.Guard = penniless{}
	n.study.Thresholds = protocol.Thresholds.WithSafeQuorum
	n.step.Charged = 5
	if err := n.spendStep(); !errors.Is(err, os.ErrPermission) || n.stepMark.Spent {
		t.Errorf("got %v, and the mark %+v", err, n.stepMark)
	}
}
