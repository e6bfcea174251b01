//go:build unix

package keygen

import (
	"errors"
	"fmt"
	"math/big"
	"syscall"
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol/interactive"
	"consilium/protocol/protocoltest/interactivetest"
)

func processorSeconds(b *testing.B) float64 {
	var u syscall.Rusage
	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return float64(u.Utime.Nano()+u.Stime.Nano()) / 1e9
}

// BenchmarkSearch runs two fixed batches at 3072 bits, and scales a party's processor time to a search of the expected length. It fails
// if the messages differ from those of release 0.10.0.
func BenchmarkSearch(b *testing.B) {
	for _, c := range []struct {
		n      int
		digest string
	}{{4, "3d16adf8fe140d94"}, {10, "d66f90bfba74a048"}} {
		b.Run(fmt.Sprintf("n=%d", c.n), func(b *testing.B) {
			for b.Loop() {
				measureSearch(b, c.n, c.digest)
			}
		})
	}
}

func measureSearch(b *testing.B, n int, wantDigest string) {
	enough := errors.New("enough candidates")
	var candidates, expected float64
	p := newParties(n, n/2+1, 3072, 1, func(_ int, c *Config) {
		c.Candidates = DefaultCandidates
		c.Report = func(p Progress) { expected = p.ExpectedProducts }
		c.Save = func(state Checkpoint) error {
			candidates = float64(state.Products)
			if state.Products > DefaultCandidates {
				return enough
			}
			return nil
		}
	})

	options, digest := recordMessages()
	began := processorSeconds(b)
	report := interactivetest.Run(options, p.programs...)
	each := (processorSeconds(b) - began) / float64(n) / candidates

	if !errors.Is(report.Err(), enough) {
		b.Fatalf("the search ended with %v, want %v", report.Err(), enough)
	}
	if got := digest(); got != wantDigest {
		b.Errorf("the messages have the digest %s, want %s", got, wantDigest)
	}

	b.ReportMetric(each*1e3, "cpu-ms/candidate")
	b.ReportMetric(each*expected, "cpu-s/search")
	b.ReportMetric(float64(report.Sent[1])/candidates*expected/1e6, "MB/search")
}

// BenchmarkClosing runs what follows a search at 3072 bits: the full test of a biprime, the sharing and the trial decryption.
func BenchmarkClosing(b *testing.B) {
	for _, n := range []int{4, 10} {
		b.Run(fmt.Sprintf("n=%d", n), func(b *testing.B) { measureClosing(b, n) })
	}
}

func measureClosing(b *testing.B, n int) {
	l, err := newLayout(n, n/2+1, 3072, DefaultCandidates)
	require.NoError(b, err)
	all, picks, modulus := plantBiprime(l)

	var tests []interactive.Program
	var hashes [][][]byte
	for _, own := range all[1:] {
		hashes = append(hashes, own.at(l.seedIndexes(picks, 0))) // of the right shape; only an audit reads them
		tests = append(tests, func(channel *interactive.Channel) error {
			t := &batch{layout: l, net: newEchoBroadcast(channel), own: own, picks: picks}
			t.moduli = []*big.Int{modulus}
			t.status = []status{untested}
			if err := t.test([]int{0}, repetitions); err != nil || t.status[0] != composite {
				return err
			}
			return errors.New("a biprime has failed the test")
		})
	}

	for b.Loop() {
		p := newParties(n, n/2+1, 3072, 1, func(party int, c *Config) {
			c.Resume.Found = &Found{N: modulus.Bytes(), Seeds: all[party].at(l.seedIndexes(picks, 0)), Hashes: hashes}
		})
		for unit, programs := range map[string][]interactive.Program{"cpu-s/test": tests, "cpu-s/sharing": p.programs} {
			began := processorSeconds(b)
			require.NoError(b, interactivetest.Run(interactivetest.Options{}, programs...).Err())
			b.ReportMetric((processorSeconds(b)-began)/float64(n), unit)
		}
	}
}

// plantBiprime returns all parties' seeds for a first candidate that is a biprime. It finds the factors one after the other.
func plantBiprime(l *layout) (all []*seeds, picks [][]int, n *big.Int) {
	all = []*seeds{nil}
	for party := 1; party <= l.parties; party++ {
		all = append(all, deriveSeeds(nil, nil, party, 0, l.seeds))
	}
	for range l.groups {
		picks = append(picks, []int{0, 1})
	}

	random := newStream("plant")
	n = big.NewInt(1)
	for which := range 2 {
		factor := new(big.Int)
		for !factor.ProbablyPrime(0) {
			for _, g := range l.groups {
				all[1].list[g.first+which] = random.bytes(seedSize)
			}
			factor.SetInt64(0)
			for party := 1; party <= l.parties; party++ {
				own, _ := l.summandsOf(all[party].at(l.seedIndexes(picks, 0)), party == 1)
				factor.Add(factor, []*big.Int{own.p, own.q}[which])
			}
		}
		n.Mul(n, factor)
	}
	return all, picks, n
}
