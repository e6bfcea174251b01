package driver

import (
	"context"
	"fmt"
	"math"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/base/durable"
	"consilium/internal/test/require"
	"consilium/node/trainer/quantise"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// BenchmarkVirtualRound is a whole round of real nodes over a simulated network:
// QUIC, 100 Mbit/s in and out of each hospital, 20 ms one way between any two.
// Its seconds (virtual-s) are those of the network: computing takes no virtual
// time. What it takes is reported beside it as processor seconds of a hospital, of
// all its libp2p, TLS and disk, too. Run it with -benchtime 1x; the figures are
// drawn from its output in docs/figures/rounds.txt.
func BenchmarkVirtualRound(b *testing.B) {
	for _, way := range ways {
		for _, n := range []int{4, 10, 20, 30, 100} {
			for _, length := range []int{15, 100, 1_000, 2_000, 3_000, 5_000, 10_000, 20_000, 30_000, 100_000, 300_000, 1_000_000} {
				b.Run(fmt.Sprintf("%s/n=%d/d=%d", way.name, n, length), func(b *testing.B) {
					if way.scheme == protocol.SchemePaillier && (n > 10 || length > 10_000) || n*n*length > 100_000_000 {
						b.Skip("too large for this machine")
					}
					benchmarkVirtualRound(b, n, length, way)
				})
			}
		}
	}
}

// BenchmarkModelRound is such a round for the update of a model, as a program sums it: with masks, and with the most dropouts
// tolerated. With 8 bits a word holds four values. "copies" adds after the opening, as a round does with f > 0.
func BenchmarkModelRound(b *testing.B) {
	for _, values := range []int{1_000_000, 10_000_000} {
		for _, n := range []int{4, 10} {
			for _, name := range []string{"copies", "bits=32", "bits=8"} {
				b.Run(fmt.Sprintf("d=%d/n=%d/%s", values, n, name), func(b *testing.B) {
					m := &measuring{way: ways[0], length: values, addFirst: name != "copies", wraps: true} // sliced as a program's
					if name == "bits=8" {
						m.length = quantise.Words(values)
					}
					m.reportLine(b, n)
				})
			}
		}
	}
}

// BenchmarkFitStepOnTheLine gives the seconds on that line for the sums of testnet's BenchmarkFitStep.
func BenchmarkFitStepOnTheLine(b *testing.B) {
	masked := func(words int) *measuring {
		return &measuring{way: ways[0], length: words, addFirst: true, wraps: true}
	}
	b.Run("cnn/bits=32", func(b *testing.B) { (&measuring{way: ways[2], length: 6_186}).reportLine(b, 5) })
	b.Run("resnet18/bits=32", func(b *testing.B) { masked(11_181_642).reportLine(b, 4) })
	b.Run("resnet18/bits=8", func(b *testing.B) { masked(quantise.Words(11_181_642)).reportLine(b, 4) })
	b.Run("resnet18/rank=16", func(b *testing.B) { masked(589_498).reportLine(b, 4) })

	paillier := way{scheme: protocol.SchemePaillier}
	for name, m := range map[string]*measuring{
		"bits=32": {way: paillier, length: 589_498, limit: math.MaxInt32 / 4},
		"bits=8":  {way: paillier, length: 163_571, limit: math.MaxInt32, wraps: true},
	} {
		b.Run("resnet18/rank=16/paillier/"+name, func(b *testing.B) {
			m.reportLine(b, 4)
			b.ReportMetric(m.cpu.Seconds()/float64(4*m.rounds), "cpu-s/hospital")
		})
	}
}

func (m *measuring) reportLine(b *testing.B, n int) {
	m.runVirtual(b, n)
	b.ReportMetric(m.elapsed.Seconds()/float64(m.rounds), "virtual-s")
	b.ReportMetric(float64(m.sent)/float64(n*m.rounds)/1e6, "MB-sent/hospital")
}

// BenchmarkPaillierModelRound compares 32 and 8 bits a value under a Paillier key of 2048 bits, among four hospitals.
func BenchmarkPaillierModelRound(b *testing.B) {
	const n, values = 4, 20 * quantise.BlockSize
	paillier := way{scheme: protocol.SchemePaillier}
	for bits, m := range map[int]*measuring{
		32: {way: paillier, length: values, limit: math.MaxInt32 / n},
		8:  {way: paillier, length: quantise.Words(values), limit: math.MaxInt32, wraps: true},
	} {
		b.Run(fmt.Sprint("bits=", bits), func(b *testing.B) {
			m.runVirtual(b, n)
			b.ReportMetric(m.cpu.Seconds()/float64(n*m.rounds), "cpu-s/hospital")
			b.ReportMetric(float64(m.sent)/float64(n*m.rounds)/1e6, "MB-sent/hospital")
		})
	}
}

// BenchmarkHybridRound compares hybrid Paillier with masks and with plain Paillier, under a key of 2048 bits. Plain Paillier is linear
// in the values, and is measured on few of them.
func BenchmarkHybridRound(b *testing.B) {
	measure := func(name string, n int, m *measuring) {
		b.Run(fmt.Sprintf("n=%d/d=%d/%s", n, m.length, name), func(b *testing.B) {
			m.limit = int64(math.MaxInt32 / n)
			m.reportLine(b, n)
			b.ReportMetric(m.cpu.Seconds()/float64(n*m.rounds), "cpu-s/hospital")
			b.ReportMetric(float64(m.peak)/float64(n)/1e6, "MB-heap/hospital")
		})
	}

	paillier := way{scheme: protocol.SchemePaillier}
	measure("plain", 4, &measuring{way: paillier, length: protocol.MinHybridLength})
	for _, c := range []struct{ n, values int }{{4, 100_000}, {4, 4_000_000}, {4, 11_181_642}, {10, 4_000_000}} {
		measure("hybrid", c.n, &measuring{way: paillier, length: c.values, hybrid: true})
		measure("masked", c.n, &measuring{way: ways[0], length: c.values, addFirst: true, wraps: true})
	}
}

// way is how sums are made.
type way struct {
	name      string
	scheme    string
	bits      int // of the ring of scheme masked, and of sums
	colluders int // fewer than the most let scheme shamir pack
}

var ways = []way{
	{"masked", protocol.SchemeMasked, 32, 0}, {"masked64", protocol.SchemeMasked, 64, 0},
	{"shamir", protocol.SchemeShamir, 64, 0}, {"packed", protocol.SchemeShamir, 64, 2},
	{"paillier", protocol.SchemePaillier, 64, 0},
}

func benchmarkVirtualRound(b *testing.B, n, length int, w way) {
	m := virtualRounds(b, n, length, w)
	b.ReportMetric(m.elapsed.Seconds()/float64(m.rounds), "virtual-s")
	m.report(b)
}

func virtualRounds(b *testing.B, n, length int, w way) *measuring {
	m := &measuring{way: w, length: length}
	m.runVirtual(b, n)
	return m
}

func (m *measuring) runVirtual(b *testing.B, n int) {
	w := m.way
	m.tb = b
	m.rounds = b.N
	m.begin = b.ResetTimer
	m.end = b.StopTimer
	var err error
	// synctest.Test needs nothing of its *testing.T but that it is there; see
	// testnet/rig/virtual.go.
	synctest.Test(new(testing.T), func(*testing.T) {
		m.f = newFederation(b, n, plan{Scheme: w.scheme, Tick: 100 * time.Millisecond, Deadlines: defaultDeadlines})
		if w.scheme == protocol.SchemeShamir {
			var packing int
			if packing, err = scheme.Packing(m.f.Roster.Thresholds(), w.colluders); err != nil {
				return
			}
			m.f.study.Packing = uint32(packing)
		}
		m.f.study.Hybrid = m.hybrid
		defer m.f.Simulate().Close()
		err = m.run(context.Background())
	})
	require.NoError(b, err)
}

// BenchmarkSequence counts what a round has to wait for one after the other, whichever
// hospitals it is at: messages, by the virtual time of a round at 20 ms one way (what they
// are behind a whole number is the line's bandwidth), and syncs, by the time of a
// round where each takes a second more.
func BenchmarkSequence(b *testing.B) {
	const sync = time.Second
	for _, w := range ways {
		for _, n := range []int{4, 10} {
			b.Run(fmt.Sprintf("%s/n=%d", w.name, n), func(b *testing.B) {
				quick := virtualRounds(b, n, 15, w)
				durable.Synced = func() { time.Sleep(sync) }
				defer func() { durable.Synced = nil }()
				slow := virtualRounds(b, n, 15, w)
				b.ReportMetric(quick.elapsed.Seconds()/float64(b.N)/0.020, "delays")
				b.ReportMetric((slow.elapsed-quick.elapsed).Seconds()/float64(b.N)/sync.Seconds(), "syncs")
				b.ReportMetric(float64(quick.gossip)/float64(n*b.N)/1e3, "kB-gossip/hospital")
			})
		}
	}
}
