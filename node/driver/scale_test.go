package driver

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/base/durable"
	"consilium/internal/base/processor"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/simhost"
	"consilium/node/trainer/quantise"
	"consilium/protocol"
)

// scenario is one round of a program's sum among real nodes, in virtual time and with the default settings. Lines have 100 Mbit/s
// and 20 ms.
type scenario struct {
	hospitals int
	words     int           // of 32 bits, in an update
	dropouts  int           // hospitals that are killed in the middle of the round, when they are about to mask
	interval  time.Duration // if set, they are killed one after another instead, the first that long after it has masked
	slowLine  int           // Mbit/s of the first hospital's line; 0 for that of the others
}

// cost is what a round has cost each surviving hospital, on average.
type cost struct {
	sent, parts float64 // bytes in all, and those of updates and sums
	syncs       float64
	processor   time.Duration
	elapsed     time.Duration // virtual, until the last hospital has finished
	included    int
}

// BenchmarkScale measures the rounds of large federations. Run it with -benchtime 1x; a round among 100 takes minutes.
func BenchmarkScale(b *testing.B) {
	run := func(name string, s scenario) {
		b.Run(name, func(b *testing.B) {
			var c cost
			synctest.Test(new(testing.T), func(*testing.T) { c = s.run(b) }) // as in measuring.runVirtual
			b.ReportMetric(c.sent/1e6, "MB-sent/hospital")
			b.ReportMetric(c.parts/1e6, "MB-parts/hospital")
			b.ReportMetric(c.syncs, "syncs/hospital")
			b.ReportMetric(c.processor.Seconds(), "cpu-s/hospital")
			b.ReportMetric(c.elapsed.Seconds(), "virtual-s")
			b.ReportMetric(float64(c.included), "included")
		})
	}

	for _, n := range []int{10, 20, 50, 100} {
		run(fmt.Sprintf("n=%d/all", n), scenario{hospitals: n, words: 100_000})
		run(fmt.Sprintf("n=%d/tenth", n), scenario{hospitals: n, words: 100_000, dropouts: n / 10})
		run(fmt.Sprintf("n=%d/staggered", n), scenario{hospitals: n, words: 100_000, dropouts: n / 10, interval: 100 * time.Millisecond})
	}
	run("n=4/slow", scenario{hospitals: 4, words: quantise.Words(11_181_642), slowLine: 10}) // ResNet-18 with 8 bits
}

// After dropouts the survivors add again, which costs one more vector at most. Copies would cost five more.
func TestDropoutsCostOneMoreVector(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		s := scenario{hospitals: 9, words: 50_000, dropouts: 2}
		if c := s.run(t); c.parts > 3*4*float64(s.words) || c.included != 7 || c.elapsed > 3*time.Second || c.syncs > 30 {
			t.Errorf("%+v", c)
		}
	})
}

// A transfer that outlasts the deadline while it advances causes no copies: each hospital sends 1.5 vectors, where copies
// would make it 2.1. Chunks that are overdue are requested again from a random hospital, which adds up to about 0.1.
func TestSlowLineCausesNoCopies(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		s := scenario{hospitals: 4, words: 300_000, slowLine: 1}
		if c := s.run(t); c.parts > 1.9*4*float64(s.words) || c.included != 4 || c.elapsed < 12*time.Second {
			t.Errorf("%+v", c)
		}
	})
}

// run connects the hospitals, measures one round, and checks its sum. It must be called in virtual time.
func (s scenario) run(tb testing.TB) cost {
	sliced := true // as every program's round of this size among ten or more
	f := newFederation(tb, s.hospitals, plan{
		Scheme:    protocol.SchemeMasked,
		Sliced:    &sliced,
		Tick:      100 * time.Millisecond,
		Deadlines: defaultDeadlines,
	})
	lines := f.Simulate()
	defer lines.Close()

	var syncs atomic.Int64
	durable.Synced = func() { syncs.Add(1) }
	defer func() { durable.Synced = nil }()

	ctx, stop := context.WithCancel(context.Background())
	var running, finished sync.WaitGroup
	defer running.Wait()
	defer stop()

	begin := make(chan struct{})
	nodes := make([]*Node, s.hospitals)
	reports := make([]*RoundReport, s.hospitals)
	for i := range nodes {
		life, kill := context.WithCancel(ctx)
		f.work[i] = s.work(i + 1)
		cfg := f.config(i)
		cfg.Linger = time.Hour
		cfg.Logger = slog.New(slog.DiscardHandler)
		cfg.Hooks.BeforeRound = func(context.Context, uint64) error { <-begin; return nil }
		if i == 0 && s.slowLine > 0 {
			cfg.NewHost = simhost.Maker(lines, s.slowLine*simhost.Mbps, node.UserAgent())
		}

		if turn, dies := s.dropoutTurn(i); dies {
			cfg.Hooks.BeforePhase = s.killer(turn, kill)
		} else {
			finished.Add(1)
			cfg.Progress = func(p Progress) {
				if p.Finished != nil {
					reports[i] = p.Finished
				}
				if p.Complete {
					finished.Done()
				}
			}
		}

		n, err := f.start(cfg, i)
		require.NoError(tb, err)
		nodes[i] = n
		running.Go(func() {
			defer kill()
			defer n.hospital.Close()
			if _, err := n.Run(life); err != nil && life.Err() == nil && !errors.Is(err, errCrash) {
				panic(err) // the others would wait for ever
			}
		})
	}
	for slices.ContainsFunc(nodes, func(n *Node) bool { return n.gossip.subscribed().Len() < s.hospitals-1 }) {
		time.Sleep(time.Second)
	}

	_, partsBefore, sentBefore := sent(nodes)
	syncsBefore := syncs.Load()
	processorBefore := processor.Time()
	began := time.Now()
	close(begin)
	finished.Wait()

	_, parts, all := sent(nodes)
	survivors := s.hospitals - s.dropouts
	return cost{
		sent:      float64(all-sentBefore) / float64(survivors),
		parts:     float64(parts-partsBefore) / float64(survivors),
		syncs:     float64(syncs.Load()-syncsBefore) / float64(survivors),
		processor: (processor.Time() - processorBefore) / time.Duration(survivors),
		elapsed:   time.Since(began),
		included:  s.checkSums(tb, reports),
	}
}

func (s scenario) work(party int) numbers {
	return numbers{party: party, rounds: 1, length: s.words, limit: 1 << 20, wraps: true}
}

// dropoutTurn reports whether hospital i, from 0, drops out, and as which of the dropouts. They are spread over the roster.
func (s scenario) dropoutTurn(i int) (turn int, dies bool) {
	if s.dropouts == 0 {
		return 0, false
	}
	step := s.hospitals / s.dropouts
	return i / step, i%step == step-1 && i/step < s.dropouts
}

// killer returns the Hooks.BeforePhase of a dropout.
func (s scenario) killer(turn int, kill func()) func(context.Context, uint64, protocol.Phase) error {
	if s.interval == 0 {
		return crashAt(0, protocol.Mask)
	}
	return func(_ context.Context, _ uint64, phase protocol.Phase) error {
		if phase == protocol.Mask {
			time.AfterFunc(time.Duration(turn+1)*s.interval, kill)
		}
		return nil
	}
}

// checkSums compares the sums of all survivors with the plain sum of their set, and returns the size of that set.
func (s scenario) checkSums(tb testing.TB, reports []*RoundReport) int {
	reports = slices.DeleteFunc(reports, func(r *RoundReport) bool { return r == nil })
	plain := make(protocol.Vector, s.words)
	for _, p := range reports[0].Included {
		update, err := s.work(int(p)).Update(Attempt{})
		require.NoError(tb, err)
		for i, v := range update {
			plain[i] += v
		}
	}

	for _, r := range reports {
		if r.Round != 0 || !slices.Equal(r.Sum, plain) {
			tb.Errorf("round %d ends with a wrong sum over %v", r.Round, r.Included)
		}
	}
	return len(reports[0].Included)
}
