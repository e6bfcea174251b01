package driver

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/bits"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"consilium/internal/base/durable"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/store"
	"consilium/protocol"
)

// heavy has a state that is large enough to be logged, and three sums fit its log. Byte 0 counts the steps, and byte i has the set
// of hospitals in sum i.
type heavy struct {
	self, steps int
	applied     *atomic.Int32
	faultyIn    int // the step after which this hospital has a wrong state; 0: none
}

const heavyState, heavySum = minLoggedState + 100, maxLog*minLoggedState/16 + 100

func (heavy) Close() {}

func (heavy) Start() ([]byte, error) { return make([]byte, heavyState), nil }

func (w heavy) Next(state []byte) (Step, bool, error) {
	return Step{Name: "step", Length: heavySum, Limit: 100}, int(state[0]) < w.steps, nil
}

func (w heavy) Update(Attempt) (protocol.Vector, error) {
	return slices.Repeat(protocol.Vector{-1 << w.self}, heavySum), nil
}

func (w heavy) Apply(state []byte, sum protocol.Vector, _ []protocol.Party) ([]byte, error) {
	next := slices.Clone(state)
	next[0]++
	next[next[0]] = byte(-sum[heavySum-1])
	if w.applied != nil && int(w.applied.Add(1)) == w.faultyIn {
		next[heavyState-1] = 1
	}
	return next, nil
}

func heavily(t *testing.T, steps int, test func(t *testing.T, f *federation)) {
	virtually(t, 4, plan{Scheme: protocol.SchemeMasked}, func(t *testing.T, f *federation) {
		f.study.LogsSums = true
		for i := range f.work {
			f.work[i] = heavy{self: i, steps: steps}
		}
		test(t, f)

		for _, home := range f.Homes {
			_ = filepath.WalkDir(home, func(name string, _ fs.DirEntry, _ error) error {
				if filepath.Ext(name) == ".sum" {
					t.Errorf("%s is left at the end", name)
				}
				return nil
			})
		}
	})
}

func (f *federation) dir(i int) string { return node.StudyDir(f.Homes[i], f.study.Hash) }

func TestSumsAreLoggedAndReplayedAfterARestart(t *testing.T) {
	heavily(t, 7, func(t *testing.T, f *federation) {
		var checkpoints []uint64
		states := f.runAll(func(ctx context.Context, i int) ([]byte, error) {
			cfg := f.config(i)
			if i == 0 {
				cfg.Hooks.BeforeRound = func(context.Context, uint64) error {
					r, _, err := ReadReached(f.dir(0))
					checkpoints = append(checkpoints, r.Round)
					return err
				}
			}

			cfg.Hooks.BeforePhase = crashAt(3, protocol.Open) // all four, so nobody has the state in memory
			if _, err := f.run(ctx, cfg, i); !errors.Is(err, errCrash) {
				return nil, fmt.Errorf("it does not crash: %w", err)
			}
			cfg.Hooks.BeforePhase = nil
			return f.run(ctx, cfg, i)
		})

		if want := []uint64{0, 1, 1, 1, 1, 1, 5, 5}; !slices.Equal(checkpoints, want) {
			t.Errorf("checkpoints before each round: %v, want %v", checkpoints, want)
		}
		if r, _, err := ReadReached(f.dir(0)); err != nil || !bytes.Equal(r.State, states[0]) || r.State[3] != 0b1111 {
			t.Errorf("the last checkpoint is that of round %d: %v", r.Round, err)
		}
	})
}

// The hospital is away from round 2 on. It returns before the next checkpoint, after it, or when the others have finished.
func TestAReturningHospitalFetchesTheLog(t *testing.T) {
	long.SkipIfShort(t)

	returns := []uint64{4, 7}
	if long.Run() {
		returns = append(returns, 8)
	}
	for _, back := range returns {
		heavily(t, 8, func(t *testing.T, f *federation) {
			due := make(chan struct{})
			applied := &atomic.Int32{}
			f.work[3] = heavy{self: 3, steps: 8, applied: applied}

			f.runAll(func(ctx context.Context, i int) ([]byte, error) {
				cfg := f.config(i)
				cfg.Reached = func(r Reached) {
					if i == 0 && r.Round == back {
						close(due)
					}
				}
				if i < 3 {
					cfg.Hooks.BeforePhase = func(_ context.Context, round uint64, phase protocol.Phase) error {
						if round == back && phase == protocol.Deal {
							time.Sleep(time.Second) // of virtual time
						}
						return nil
					}
					return f.run(ctx, cfg, i)
				}

				cfg.Hooks.BeforePhase = crashAt(2, protocol.Describe)
				if _, err := f.run(ctx, cfg, i); !errors.Is(err, errCrash) {
					return nil, fmt.Errorf("it does not crash: %w", err)
				}
				<-due
				return f.once(ctx, i)
			})

			// It applies each sum once, and that of round 1 again at its restart. A later checkpoint spares it those of rounds 2 to 4.
			if want := map[uint64]int32{4: 9, 7: 6, 8: 6}[back]; applied.Load() > want {
				t.Errorf("back in round %d, it has applied %d sums, want %d", back, applied.Load(), want)
			}
		})
	}
}

func TestAWrongStateIsNoticedBeforeTheNextCheckpoint(t *testing.T) {
	heavily(t, 4, func(t *testing.T, f *federation) {
		f.work[3] = heavy{self: 3, steps: 4, applied: &atomic.Int32{}, faultyIn: 2}

		wrong := 0 // rounds that it begins with the wrong state
		f.runAll(func(ctx context.Context, i int) ([]byte, error) {
			cfg := f.config(i)
			cfg.Reached = func(r Reached) {
				if r.State[heavyState-1] != 0 {
					wrong++
				}
			}
			return f.run(ctx, cfg, i)
		})
		if wrong != 1 {
			t.Errorf("it begins %d rounds with the wrong state", wrong)
		}
	})
}

// A hospital's folder is copied whenever it waits for the disk, which is what a crash there would leave. Each copy has to lead to the
// state of a round that is not before the last one that the hospital had reached.
func TestACrashAtAnyWriteLeavesAPosition(t *testing.T) {
	long.SkipIfShort(t)

	heavily(t, 6, func(t *testing.T, f *federation) {
		var reached, copies atomic.Uint64
		durable.Synced = func() {
			before := reached.Load()
			dir := filepath.Join(f.Homes[0], fmt.Sprint("copy", copies.Add(1)))
			defer os.RemoveAll(dir)
			if !linkPosition(f.dir(0), dir) {
				return
			}
			r, found, err := Replay(dir, replayerOf(heavy{}))
			if err != nil || r.Round < before || found && uint64(r.State[0]) != r.Round {
				t.Errorf("after round %d a crash leaves round %d: %v", before, r.Round, err)
			}
		}
		defer func() { durable.Synced = nil }()

		f.runAll(func(ctx context.Context, i int) ([]byte, error) {
			cfg := f.config(i)
			if i == 0 {
				cfg.Reached = func(r Reached) { reached.Store(r.Round) }
			}
			return f.run(ctx, cfg, i)
		})
	})
}

// linkPosition links the checkpoint and the entries of a folder into another. It reports false if they have changed meanwhile.
func linkPosition(from, to string) bool {
	list := func() []string {
		names, _ := filepath.Glob(filepath.Join(from, "round-*.sum"))
		return append(names, filepath.Join(from, "state"))
	}
	names := list()
	if os.Mkdir(to, 0o700) != nil {
		return false
	}
	for _, name := range names {
		if os.Link(name, filepath.Join(to, filepath.Base(name))) != nil {
			return false
		}
	}
	return slices.Equal(names, list())
}

// loggedFolder returns the folder of a study with the checkpoint before round 1, three entries, and the position after them. The
// second entry is of a round without a sum.
func loggedFolder(t *testing.T) (string, position) {
	dir := t.TempDir()
	p := position{round: 1, state: make([]byte, heavyState)}
	u := asCheckpoint(p)
	for _, value := range []int64{-7, 0, -1<<40 - 3} {
		var sum protocol.Vector
		next := p.again()
		if value == 0 {
			p = next
		} else {
			sum = slices.Repeat(protocol.Vector{value}, heavySum)
			state, _ := heavy{}.Apply(p.state, sum, nil)
			p = p.after(state, protocol.NewSet(4), int(state[0]))
		}
		u.entries = append(u.entries, encodeEntry(computation, p, sum, wordSize(sum)))
	}
	require.NoError(t, durable.WriteFiles(0o600, u.files(dir, p)...))
	return dir, p
}

func TestTheLogOfAStoppedStudyBecomesACheckpoint(t *testing.T) {
	dir, want := loggedFolder(t)
	require.NoError(t, EndLog(dir, replayerOf(heavy{})))

	r, _, err := ReadReached(dir)
	if err != nil || !reflect.DeepEqual(r, want.public()) || !store.SumLog(dir).IsEmpty() {
		t.Errorf("round %d, absences %v: %v", r.Round, r.Absences, err)
	}
}

func TestADamagedLogIsRefused(t *testing.T) {
	for name, damage := range map[string]func(entry string) error{
		"missing": os.Remove,
		"cut off": func(entry string) error { return os.Truncate(entry, 20) },
		"of another round": func(entry string) error {
			return os.Rename(filepath.Join(filepath.Dir(entry), "round-000003.sum"), entry)
		},
	} {
		dir, _ := loggedFolder(t)
		require.NoError(t, damage(filepath.Join(dir, "round-000002.sum")))
		if _, _, err := Replay(dir, replayerOf(heavy{})); !errors.As(err, new(*store.DamagedError)) {
			t.Errorf("an entry that is %s: %v", name, err)
		}
	}

	dir, _ := loggedFolder(t)
	if _, _, err := Replay(dir, replayerOf(heavy{applied: &atomic.Int32{}, faultyIn: 1})); err == nil {
		t.Error("a replay that leads to another state passes")
	}
}

func TestAFoldedLogKeepsItsLaterEntries(t *testing.T) {
	appending := func(digit byte) applyFunc {
		return func(state []byte, _ protocol.Vector) ([]byte, error) { return append(slices.Clone(state), digit), nil }
	}
	isUnnamed := func(entry []byte) bool { return !bytes.HasPrefix(entry, []byte(entryMagic)) }

	dir := t.TempDir()
	p := position{round: 1}
	u := asCheckpoint(p)
	for _, state := range []string{"3", "33", "334"} {
		p = p.after([]byte(state), protocol.Set{}, 1)
		u.entries = append(u.entries, encodeEntry(computation, p, protocol.Vector{1}, 4))
	}
	for i := range 2 {
		u.entries[i] = u.entries[i][len(entryMagic)+1:]
	}
	files := u.files(dir, p)
	require.NoError(t, durable.WriteFiles(0o600, files...))

	if err := FoldLog(dir, isUnnamed, appending('0')); err == nil {
		t.Error("a replay that leads to another state is saved")
	}
	for range 2 { // the second time after a crash that has left the entries behind
		require.NoError(t, FoldLog(dir, isUnnamed, appending('3')))
		checkpoint, _, _ := ReadReached(dir)
		latest, _, err := Replay(dir, Replayer{Computation: computation, Apply: appending('4')})
		left, _ := filepath.Glob(filepath.Join(dir, "*.sum"))
		if string(checkpoint.State) != "33" || string(latest.State) != "334" || len(left) != 1 {
			t.Errorf("%v lead from %q to %q, want one entry from 33 to 334: %v", left, checkpoint.State, latest.State, err)
		}
		require.NoError(t, durable.WriteFiles(0o600, files[1:]...))
	}
}

func TestAnEntryOfAnotherComputationIsRefused(t *testing.T) {
	replayer := Replayer{Computation: computation, Apply: func(state []byte, _ protocol.Vector) ([]byte, error) { return state, nil }}
	p := position{round: 1}
	later := encodeEntry(computation, p.again(), nil, 4)
	later[len(entryMagic)]++
	if _, err := p.replay(later, replayer); err == nil || !strings.Contains(err.Error(), "run the release that wrote the log") {
		t.Errorf("an entry of a later release: %v", err)
	}
	for _, entry := range [][]byte{encodeEntry(0, p.again(), nil, 4), later[len(entryMagic)+1:]} {
		if _, err := p.replay(entry, Replayer{}); !errors.Is(err, errEntry) {
			t.Errorf("an entry in a study without a log: %v", err)
		}
	}
}

func FuzzEntry(f *testing.F) {
	p := position{round: 1, state: []byte{1}}
	f.Add(encodeEntry(computation, p.again(), nil, 4))
	f.Add(encodeEntry(computation, p.after(p.state, protocol.NewSet(2), 1), protocol.Vector{-1, 1 << 40}, 8))
	f.Add(encodeManifest([]protocol.Ref{{Chunks: 1}, {Size: 2}}))
	keep := func(state []byte, _ protocol.Vector) ([]byte, error) { return state, nil }
	f.Fuzz(func(t *testing.T, data []byte) {
		if next, err := p.replay(data, Replayer{computation, keep}); err == nil && next.round != 2 {
			t.Errorf("it leads to round %d", next.round)
		}
		if pieces := decodeManifest(data); pieces != nil && !bytes.Equal(encodeManifest(pieces), data) {
			t.Error("another manifest comes back")
		}
	})
}

// Real nodes run on the simulated network, and each crashes in a few phases and stays away for some virtual time, as the seed decides.
// So they replay their logs, fetch entries and checkpoints, and meet checkpoints that were made while they were away.
func TestRandomCrashesWithALogOfSums(t *testing.T) {
	long.SkipIfShort(t)

	const steps = 7
	for seed := range long.Search(t, 1) {
		heavily(t, steps, func(t *testing.T, f *federation) {
			f.wait = time.Hour
			states := f.runAll(func(ctx context.Context, i int) ([]byte, error) {
				random := rand.New(rand.NewPCG(seed, uint64(i)))
				for round := 1 + random.Uint64N(4); ; round += 1 + random.Uint64N(4) {
					cfg := f.config(i)
					cfg.Linger = time.Minute
					cfg.Hooks.BeforePhase = crashAt(round, protocol.Phase(random.IntN(int(protocol.Done))))
					if state, err := f.run(ctx, cfg, i); !errors.Is(err, errCrash) {
						return state, err
					}
					time.Sleep(time.Duration(random.IntN(3)) * 2 * time.Second) // of virtual time
				}
			})

			for step, set := range states[0][1 : steps+1] {
				if bits.OnesCount8(set) < 3 || set > 0b1111 {
					t.Errorf("seed %d: step %d has the set %04b", seed, step+1, set)
				}
			}
		})
	}
}
