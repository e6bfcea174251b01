package protocoltest

import (
	"testing"

	"consilium/internal/test/long"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// variant is a way of summing: a scheme, or one of its forms. Each of them tolerates what a round tolerates.
type variant struct {
	name    string
	sizes   []int // hospitals
	options func(n, f, c int, seed uint64) Options
}

var variants = []variant{
	{"shamir", []int{3, 4, 5, 6, 7}, options},
	{"packed", []int{7, 10}, packedOptions},
	{"masked", []int{3, 4, 5, 6}, maskedOptions},
	{"sliced", []int{3, 4, 5, 6, 7, 8}, slicedOptions},
	{"paillier", []int{3, 4, 5}, liarOptions},
}

// packedOptions returns options with as many secrets in a polynomial as the number of hospitals allows.
func packedOptions(n, f, c int, seed uint64) Options {
	opt := options(n, f, c, seed)
	opt.Packing = map[int]int{7: 2, 10: 4}[n]
	opt.Values = 11
	return opt
}

// most returns options that tolerate as many dropouts as n hospitals can.
func (v variant) most(n int, seed uint64) Options {
	opt := v.options(n, 0, protocol.MostDropouts(n, 0), seed)
	opt.Coarse = true
	return opt
}

// against returns options with the fewest hospitals that tolerate f liars and c dropouts.
func (v variant) against(f, c int, seed uint64) Options {
	n := 3*f + 2*c + 1
	if v.name == "shamir" {
		n += 2 * f
	}
	return v.options(n, f, c, seed)
}

// means reports whether a lie has a meaning in a phase.
func (v variant) means(kind string, phase protocol.Phase) bool {
	lie := lieOf(kind, 1, phase)
	return kind == "" && phase == protocol.Deal || kind != "" && CheckLie(lie, v.against(1, 0, 0).Scheme) == nil &&
		CheckSums(lie, v.name == "sliced") == nil
}

func (o Options) phases() []protocol.Phase {
	phases, _ := scheme.Phases(o.Scheme)
	return phases
}

// forSome runs a test with a sample of the seeds for each variant.
func forSome(t *testing.T, seeds, every uint64, test func(t *testing.T, v variant, seed uint64)) {
	takes := long.Some(t, every)
	for _, v := range variants {
		t.Run(v.name, func(t *testing.T) {
			for seed := range seeds {
				if takes() && !t.Failed() {
					test(t, v, seed)
				}
			}
		})
	}
}

func TestEverybodyThere(t *testing.T) {
	long.SkipIfShort(t)

	forSome(t, 30, 5, func(t *testing.T, v variant, seed uint64) {
		opt := v.most(v.sizes[seed%uint64(len(v.sizes))], seed)
		opt.Rounds = 2
		for i, set := range mustComplete(t, opt).Included {
			if set != protocol.AllOf(opt.Thresholds.Parties) {
				t.Errorf("seed %d, round %d: the sum is over %v", seed, i+1, set)
			}
		}
	})
}

// dropOut kills hospitals in a phase. With as many as the round tolerates it completes, over all hospitals if they had posted
// their updates. With one more it ends, and never with a wrong sum. Of three hospitals, all are needed until they have posted.
func dropOut(t *testing.T, opt Options, phase protocol.Phase) {
	t.Helper()
	n := opt.Thresholds.Parties
	c := opt.Thresholds.Dropouts
	posts := protocol.Deal
	if opt.Scheme == protocol.SchemeMasked {
		posts = protocol.Mask
	}
	opt.Faults = dropping(n, c+1, phase, opt.Seed)
	if res := mustEnd(t, opt); res.Completed || res.Aborted == "" {
		t.Errorf("n %d, seed %d, one dropout too many, %v: %+v", n, opt.Seed, opt.Faults, res)
	}
	if n == 3 && phase <= posts {
		return
	}
	opt.Faults = dropping(n, c, phase, opt.Seed)
	included := mustComplete(t, opt).Included[0]
	if phase > posts && included != protocol.AllOf(n) || phase == protocol.Mask && included.Len() != n-c {
		t.Errorf("n %d, seed %d, %v: the sum is over %v", n, opt.Seed, opt.Faults, included)
	}
}

// If any n−k hospitals drop out in any phase, the round completes with the sum of exactly the agreed set. With n = 3 this holds
// only after deal.
func TestDropoutsInEveryPhase(t *testing.T) {
	long.SkipIfShort(t)

	forSome(t, 10, 7, func(t *testing.T, v variant, seed uint64) {
		takes := long.Some(t, 5)
		for _, n := range v.sizes {
			for _, phase := range v.most(n, seed).phases() {
				if takes() {
					dropOut(t, v.most(n, seed), phase)
				}
			}
		}
	})
}

// The test runs every kind of fault that is not a lie, in every phase, for good and for one round.
func TestEveryFaultInEveryPhase(t *testing.T) {
	long.SkipIfShort(t)

	forSome(t, 4, 1, func(t *testing.T, v variant, seed uint64) {
		takes := long.Some(t, 79)
		for _, kind := range Kinds() {
			for _, phase := range v.most(v.sizes[1], seed).phases() {
				for _, span := range []uint64{0, 1} {
					slow := kind == ClockSkew && v.name != "shamir" && phase != protocol.Attest // ten minutes of ticks take their time
					if (Fault{Kind: kind}).Lie() || slow || !takes() {
						continue
					}
					opt := v.most(v.sizes[1], seed)
					opt.Rounds = 3
					opt.Faults = []Fault{{Kind: kind, Name: "2", Party: 2, Round: 1, Phase: phase, For: span}}
					mustComplete(t, opt)
				}
			}
		}
	})
}

func TestRandomFaults(t *testing.T) {
	long.SkipIfShort(t)

	forSome(t, 200, 41, func(t *testing.T, v variant, seed uint64) {
		opt := v.most(v.sizes[seed%uint64(len(v.sizes))], seed)
		opt.Rounds = 2
		opt.RandomFaults = 0.3
		mustEnd(t, opt)
	})
}

// One hospital crashes after each record that it ever saves, before it sends anything of that step, and restarts.
func TestCrashAtEverySavePoint(t *testing.T) {
	long.SkipIfShort(t)

	for _, v := range variants {
		takes := long.Some(t, 47)
		for p := 1; p <= v.sizes[1]; p++ {
			crashed := true
			for at := 1; crashed; at++ {
				if !takes() {
					continue
				}
				opt := v.most(v.sizes[1], uint64(at))
				opt.Rounds = 2
				opt.CrashAt = map[protocol.Party]int{protocol.Party(p): at}
				opt.RestartAfter = []int64{5, 300, 3000}[at%3]
				crashed = false
				opt.Log = func(_ int64, _ protocol.Party, what string) { crashed = crashed || what == "restarts" }
				mustComplete(t, opt)
				if !crashed && at <= 20 {
					t.Fatalf("%s: only %d save points: the test does not reach the whole round", v.name, at-1)
				}
			}
		}
	}
}

// One hospital restarts after a crash when another is lost for good. Perhaps only the lost one had what the first had missed. The
// round continues all the same. If a hospital fell before it described the round, no other has its key, and it has no boxes. It
// counts as missing until the dealers have heard from it, and then two are missing.
func TestARestartBesideADropout(t *testing.T) {
	long.SkipIfShort(t)

	forSome(t, 10, 3, func(t *testing.T, v variant, seed uint64) {
		takes := long.Some(t, 41)
		for _, phase := range v.most(4, seed).phases() {
			for at := 3; at < 40; at++ {
				if !takes() {
					continue
				}
				opt := v.most(4, seed<<10|uint64(at))
				opt.Faults = []Fault{{Kind: Kill, Party: 3, Round: 1, Phase: phase}}
				opt.CrashAt = map[protocol.Party]int{1: at}
				opt.RestartAfter = 300
				mustComplete(t, opt)
			}
		}
	})
}

// All hospitals crash at every save point, or so many that the others must wait. The value that a quorum has locked is found
// again among the votes, and the round continues with it.
func TestEverybodyRestarts(t *testing.T) {
	long.SkipIfShort(t)

	forSome(t, 4, 1, func(t *testing.T, v variant, seed uint64) {
		takes := long.Some(t, 13)
		for crash := 20; crash <= 110; crash += 3 {
			if !takes() {
				continue
			}
			opt := v.most(v.sizes[1], seed)
			opt.CrashAt = map[protocol.Party]int{}
			opt.RestartAfter = int64(200 + 100*seed)
			for p := range []int{opt.Thresholds.Parties, opt.Thresholds.Dropouts + 1}[seed%2] {
				opt.CrashAt[protocol.Party(p+1)] = crash
			}
			if res := mustEnd(t, opt); !res.Completed && opt.Scheme != protocol.SchemeMasked {
				t.Errorf("crash at %d, seed %d: %+v", crash, seed, res)
			}
		}
	})
}

// The test runs every lie in every phase where it has a meaning, in six ways. Every run completes, and no honest hospital is
// named.
func TestEveryLieInEveryPhase(t *testing.T) {
	named := map[string]int{}
	kinds := []string{Equivocate, WrongShare, WrongOpen, BadProof}
	forSome(t, uint64(long.Size(8, 1, 8)), 1, func(t *testing.T, v variant, seed uint64) {
		takes := long.Some(t, 41)
		for _, kind := range kinds {
			for _, phase := range v.against(1, 0, seed).phases() {
				if v.name == "packed" || !v.means(kind, phase) || !takes() {
					continue
				}
				for _, opt := range v.lying(kind, phase, seed) {
					named[kind] += len(mustStand(t, opt).Named)
				}
			}
		}
	})
	t.Log(named)
	for _, kind := range kinds {
		if long.Run() && named[kind] == 0 {
			t.Errorf("%s was never named", kind)
		}
	}
}

// lying returns rounds in which a hospital lies. It lies alone, or with bodies too large for a message, which it serves to one
// half or to none. Other rounds add an adversary that delays the most important messages, another liar, a dropout, or a hospital
// that crashes and restarts.
func (v variant) lying(kind string, phase protocol.Phase, seed uint64) []Options {
	liar := func(opt Options, next uint64) Fault {
		return lieOf(kind, 1+int((seed+next)%uint64(opt.Thresholds.Parties)), phase)
	}
	alone := v.against(1, 0, seed)
	large := v.against(1, 0, seed)
	adaptive := v.against(1, 0, seed)
	pair := v.against(2, 0, seed)
	alone.Rounds = 2
	large.Values = 6000
	large.ServeNobody = seed%2 == 0
	adaptive.Adaptive = true
	alone.Faults = []Fault{liar(alone, 0)}
	large.Faults = []Fault{liar(large, 0)}
	adaptive.Faults = []Fault{liar(adaptive, 0)}
	pair.Faults = []Fault{liar(pair, 0), liar(pair, 3)}

	dropout := v.against(1, 1, seed)
	crash := v.against(1, 1, seed)
	n := dropout.Thresholds.Parties
	phases := dropout.phases()
	dropout.Faults = append(dropping(n-1, 1, phases[seed%uint64(len(phases))], seed), lieOf(kind, n, phase))
	crash.Faults = []Fault{lieOf(kind, n, phase)}
	crash.CrashAt = map[protocol.Party]int{1 + protocol.Party(seed%3): 5 + 9*int(seed)}
	crash.RestartAfter = 300
	return []Options{alone, large, adaptive, pair, dropout, crash}
}
