package driver

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/long"
	"consilium/node/nodetest"
	"consilium/protocol"
)

// slicedFederation is one whose rounds are sliced, with sums of so many values in
// the ring of 32 bits. check compares all sums with that of those who are included;
// without any, with each other, round by round.
func slicedFederation(t *testing.T, n, f, c, rounds, length int) (*federation, func(included ...int)) {
	t.Helper()
	yes := true
	fed := newFederationWith(t, protocol.Thresholds{Parties: n, Liars: f, Dropouts: c}, plan{
		Scheme:    protocol.SchemeMasked,
		Sliced:    &yes,
		Tick:      50 * time.Millisecond,
		Deadlines: protocol.Deadlines{Commit: 3000, Deal: 3000, Attest: 3000, View: 500},
	})
	sums := fed.sumNumbers(rounds, length)
	for i := range fed.work {
		w := fed.work[i].(numbers)
		w.limit = 1 << 20
		fed.work[i] = w
	}
	return fed, func(included ...int) {
		t.Helper()
		plain := make(protocol.Vector, length)
		same := map[string]protocol.Vector{}
		for _, p := range included {
			update, _ := numbers{party: p, length: length, limit: 1 << 20}.Update(Attempt{})
			for i, v := range update {
				plain[i] += v
			}
		}
		found := 0
		sums.Range(func(key, value any) bool {
			found++
			_, round, _ := strings.Cut(key.(string), " ")
			if same[round] == nil {
				same[round] = value.(protocol.Vector)
			}
			if included == nil {
				plain = same[round]
			}
			for i, v := range value.(protocol.Vector) {
				if v != plain[i] {
					t.Fatalf("%v: value %d is %d, want %d", key, i, v, plain[i])
				}
			}
			return true
		})
		if found < n*rounds {
			t.Fatalf("%d sums of %d hospitals in %d rounds", found, n, rounds)
		}
	}
}

// runVirtually runs a subtest in virtual time.
func runVirtually(t *testing.T, name string, test func(t *testing.T)) {
	t.Helper()
	t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
}

func everybody(n int) (list []int) {
	for p := 1; p <= n; p++ {
		list = append(list, p)
	}
	return list
}

// TestSlicedRounds runs over TCP. The other tests run in virtual time, since on a busy machine a deadline would change who is
// included, what is sent, and whether anybody still waits for a hospital that returns.
func TestSlicedRounds(t *testing.T) {
	long.SkipIfShort(t)

	f, check := slicedFederation(t, 5, 0, 1, 2, 30_000)
	f.runAll(f.once)
	check(everybody(5)...)
}

// A hospital that crashes in a sliced round, and comes back on what its disk
// holds: its slices of the others' updates among it.
func TestSlicedRoundAfterACrash(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	for _, phase := range nodetest.Sample(t, protocol.Mask, protocol.Agree, protocol.Open, protocol.Combine) {
		runVirtually(t, phase.String(), func(t *testing.T) {
			f, check := slicedFederation(t, 5, 0, 1, 1, 30_000)
			defer f.Simulate().Close()
			f.runAll(func(ctx context.Context, i int) ([]byte, error) {
				if i == 1 {
					cfg := f.config(i)
					cfg.Hooks.BeforePhase = crashAt(0, phase)
					if _, err := f.run(ctx, cfg, i); !errors.Is(err, errCrash) {
						return nil, fmt.Errorf("it did not crash: %v", err)
					}
				}
				return f.once(ctx, i)
			})
			check(everybody(5)...)
		})
	}
}

// A hospital is gone until the others have finished the round: they step in for
// it, and it comes to the same sum by what they still hold.
func TestSlicedRoundWithoutOne(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	for _, phase := range nodetest.Sample(t, protocol.Agree, protocol.Mask, protocol.Combine) {
		runVirtually(t, phase.String(), func(t *testing.T) {
			f, check := slicedFederation(t, 6, 0, 1, 2, 30_000)
			defer f.Simulate().Close()
			var finished sync.WaitGroup
			finished.Add(5)
			f.runAll(func(ctx context.Context, i int) ([]byte, error) {
				cfg := f.config(i)
				if i != 1 {
					cfg.Progress = func(p Progress) {
						if p.Finished != nil && p.Round == 1 {
							finished.Done()
						}
					}
					return f.run(ctx, cfg, i)
				}
				cfg.Hooks.BeforePhase = crashAt(1, phase)
				if _, err := f.run(ctx, cfg, i); !errors.Is(err, errCrash) {
					return nil, fmt.Errorf("it did not crash: %v", err)
				}
				finished.Wait()
				return f.once(ctx, i)
			})
			check()
		})
	}
}

// addsFirst makes the sums of a sliced federation wrap, so that they are added before the opening.
func (f *federation) addsFirst() {
	for i := range f.work {
		w := f.work[i].(numbers)
		w.wraps = true
		f.work[i] = w
	}
}

// Without a dropout each slice of an update travels once, and then the masked sum: 2(n−1)/n vectors from each hospital.
func TestAddFirstTraffic(t *testing.T) {
	long.SkipIfShort(t)
	synctest.Test(t, checkAddFirstTraffic)
}

func checkAddFirstTraffic(t *testing.T) {
	const n, length = 5, 400_000
	f, check := slicedFederation(t, n, 0, 2, 1, length)
	defer f.Simulate().Close()
	f.addsFirst()
	f.runAll(f.once)
	check(everybody(n)...)

	total := int64(0)
	for i := range n {
		total += f.Hospital(i).Traffic.Read().PartBytes
	}
	if vectors := float64(total) / (n * 4 * length); vectors > 2 {
		t.Errorf("a hospital sent %.2f vectors on average; 1.6 are needed, and with copies 3", vectors)
	}
}

// A hospital crashes before it masks, after it has attested the masked sum, and before it opens.
func TestAddFirstAfterACrash(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	for _, phase := range nodetest.Sample(t, protocol.Agree, protocol.Mask, protocol.Open) {
		runVirtually(t, phase.String(), func(t *testing.T) {
			f, check := slicedFederation(t, 4, 0, 1, 1, 300_000)
			defer f.Simulate().Close()
			f.addsFirst()
			f.runAll(func(ctx context.Context, i int) ([]byte, error) {
				if i == 1 {
					cfg := f.config(i)
					cfg.Hooks.BeforePhase = crashAt(0, phase)
					if _, err := f.run(ctx, cfg, i); !errors.Is(err, errCrash) {
						return nil, fmt.Errorf("it did not crash: %v", err)
					}
				}
				return f.once(ctx, i)
			})
			check()
		})
	}
}

// "Slicing costs 2·S", here f+c+2 vectors: with twenty hospitals of which one may
// lie and two drop out, five and not nineteen. By default they are eight.
func TestSlicedTraffic(t *testing.T) {
	long.SkipIfShort(t)
	synctest.Test(t, checkSlicedTraffic)
}

func checkSlicedTraffic(t *testing.T) {
	const length, vector = 200_000, 4 * 200_000
	n := 8
	if long.Run() {
		n = 20
	}
	f, check := slicedFederation(t, n, 1, 2, 1, length)
	defer f.Simulate().Close()
	began := time.Now()
	f.runAll(f.once)
	check(everybody(n)...)
	total := int64(0)
	gossip := int64(0)
	exchange := int64(0)
	for i := range n {
		traffic := f.Hospital(i).Traffic.Read()
		total += traffic.PartBytes
		gossip += traffic.GossipBytes
		exchange += traffic.StreamBytes - traffic.PartBytes
	}
	of := float64(n * vector)
	t.Logf("on average %.2f vectors in parts, %.2f in gossip, %.2f in exchanges, in %v",
		float64(total)/of, float64(gossip)/of, float64(exchange)/of, time.Since(began))
	if float64(total) > 5*of {
		t.Errorf("a hospital sent %.2f vectors on average, five are needed", float64(total)/of)
	}
}
