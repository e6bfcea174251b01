package protocoltest

import (
	"slices"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/protocol"
)

// growing is work whose updates have round+1 values, all of them party·round.
type growing struct{}

func (growing) Last() uint64 { return 3 }

func (growing) Over(uint64) bool { return false }

func (growing) Shape(round uint64) (values int, limit int64) { return int(round) + 1, 100 }

func (growing) Update(p protocol.Party, round uint64) (protocol.Vector, error) {
	return slices.Repeat(protocol.Vector{int64(p) * int64(round)}, int(round)+1), nil
}

// Work runs from round 0. Watch receives every sum, and every fault with its hospital. A fault that would end after the last
// round ends with it.
func TestWork(t *testing.T) {
	takes := long.Some(t, 5)
	names := []string{"1", "2", "3", "4"}
	opt := options(4, 0, 1, 1)
	opt.Work = growing{}
	opt.Gate = true
	for _, text := range []string{"kill:2@0:open+1", "pause:3@2:attest+1", "kill:4@3:combine+1"} {
		f, err := ParseFault(text, names)
		require.NoError(t, err)
		opt.Faults = append(opt.Faults, f)
	}
	for opt.Seed = range uint64(50) {
		if !takes() {
			continue
		}
		told := map[string]int{}
		last := int64(0)
		opt.Watch = func(n Note) {
			told[n.What]++
			if n.At < last {
				t.Fatalf("seed %d: time runs back at %+v", opt.Seed, n)
			}
			last = n.At
			if n.What != Summed {
				return
			}
			want := int64(0)
			for _, p := range n.Outcome.Included {
				want += int64(p) * int64(n.Round)
			}
			if sum := n.Outcome.Sum; len(sum) != int(n.Round)+1 || sum[0] != want {
				t.Fatalf("seed %d, round %d: %v, want %d", opt.Seed, n.Round, sum, want)
			}
		}
		res := mustRun(t, opt)
		if !res.Completed || res.Wrong || res.Split || told[Struck] != 3 || told[Recovered] != 3 || told[Completed] != 4 ||
			told[Summed] < 14 {
			t.Fatalf("seed %d: %+v, %v", opt.Seed, res, told)
		}
	}
}

// With a gate, a fault of one round is over when the next begins: each sum lacks at most the hospital that is killed in its round.
func TestGateKeepsFaultsApart(t *testing.T) {
	for seed := range long.Seeds(t, 6, 60) {
		opt := options(4, 0, 1, seed)
		opt.Gate = true
		opt.Links = &Links{Latency: 150, Bits: 1e9}
		for i, phase := range []protocol.Phase{protocol.Describe, protocol.Commit, protocol.Deal, protocol.Attest, protocol.Deal} {
			p := protocol.Party(1 + i%4)
			opt.Faults = append(opt.Faults, Fault{Kind: Kill, Name: p.String(), Party: p, Round: uint64(i) + 1, Phase: phase, For: 1})
		}

		res := mustRun(t, opt)
		if !res.Completed || res.Wrong || res.Split {
			t.Fatalf("seed %d: %+v", seed, res)
		}
		for i, fault := range opt.Faults {
			if !protocol.AllOf(4).Minus(protocol.NewSet(fault.Party)).Within(res.Included[i]) {
				t.Errorf("seed %d: the sum of round %d has %v", seed, fault.Round, res.Included[i].Parties())
			}
		}
	}
}

// Links have the given delay and bandwidth, and lost messages are recovered.
func TestLinks(t *testing.T) {
	took := func(links *Links) int64 {
		opt := options(5, 0, 2, 1)
		opt.Rounds = 2
		opt.Links = links
		res := mustRun(t, opt)
		if !res.Completed || res.Wrong || res.Split {
			t.Fatalf("%+v: %+v", links, res)
		}
		return res.Virtual
	}
	near := took(&Links{Latency: 20, Bits: 1e9})
	for _, worse := range []Links{{Latency: 200, Bits: 1e9}, {Latency: 20, Bits: 2e5}, {Latency: 20, Bits: 1e9, Loss: 0.2}} {
		if got := took(&worse); got < near*3/2 {
			t.Errorf("%+v: %d ms, and %d ms over good lines", worse, got, near)
		}
	}
	if took(&Links{Latency: 20, Bits: 1e9}) != near {
		t.Error("equal seeds give different runs")
	}
}

func TestTimedWorkHasAWholeHashAsItsTrace(t *testing.T) {
	opt := options(4, 0, 1, 1)
	opt.Work = growing{}
	opt.Timing = &Timing{
		Tick:      100,
		Absence:   func(protocol.Party, int64) (from, to int64, ok bool) { return 0, 0, false },
		Bandwidth: func(protocol.Party) int64 { return 100e6 },
		Compute:   func(protocol.Party, uint64) int64 { return 1 },
		GoesOn:    func(round uint64, _ protocol.Vector, _ protocol.Set) bool { return round == 0 },
		GivesUp:   func() bool { return false },
		Configure: func(cfg *protocol.Config) {
			cfg.Description.Length = cfg.Description.Round + 1
			cfg.Description.Limit = 100
		},
	}

	r, err := Run(opt)
	require.NoError(t, err)
	if slices.Max(r.Trace[4:]) == 0 {
		t.Errorf("the trace %x has only 32 bits", r.Trace)
	}
}
