package spdz_test

import (
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol/interactive"
	"consilium/protocol/protocoltest/dealertest"
	"consilium/protocol/protocoltest/interactivetest"
	"consilium/protocol/spdz"
	"consilium/sharing/wide"
)

// between runs a computation in which all parties but one may deviate.
func between(parties int, o interactivetest.Options, code func(e *spdz.Engine) error) interactivetest.Report {
	programs := make([]interactive.Program, parties)
	for i := range programs {
		programs[i] = func(c *interactive.Channel) error {
			e, err := dealertest.New(c, [32]byte{byte(o.Seed), 7})
			if err != nil {
				return err
			}
			return code(e)
		}
	}
	return interactivetest.Run(o, programs...)
}

// triangles returns factors of two parties' matrices, whose sum h has the given trace.
func triangles(size int, trace, weak float64, seed uint64) (list [2][]float64, h []float64) {
	random := rand.New(rand.NewPCG(seed, 1))
	sum := 0.0
	for p := range list {
		for i := range size {
			scale := math.Pow(weak, float64(i)/float64(max(1, size-1)))
			for j := range i + 1 {
				v := scale
				if j < i {
					v *= 0.2 * random.NormFloat64()
				}
				list[p] = append(list[p], v)
				sum += v * v
			}
		}
	}
	h = make([]float64, size*size)
	for _, l := range list {
		for i := range l {
			l[i] *= math.Sqrt(trace / sum)
		}
		for i := range size {
			for j := range size {
				for m := range min(i, j) + 1 {
					h[i*size+j] += l[i*(i+1)/2+m] * l[j*(j+1)/2+m]
				}
			}
		}
	}
	return list, h
}

// off returns the largest entry of 1 − h·x.
func off(h, x []float64, size int) (largest float64) {
	for i := range size {
		for j := range size {
			v := 0.0
			if i == j {
				v = 1
			}
			for m := range size {
				v -= h[i*size+m] * x[m*size+j]
			}
			largest = max(largest, math.Abs(v))
		}
	}
	return largest
}

// invertBetween returns the inverse, the refined one, and its remainder.
func invertBetween(size int, list [2][]float64, o interactivetest.Options) (opened [3][]float64, limit float64,
	report interactivetest.Report) {
	report = between(2, o, func(e *spdz.Engine) error {
		own := list[e.Self()-1]
		e.SetFraction(e.NormalFraction())
		shapes := []spdz.Shape{{}, {Rows: len(own), Cols: 1}, {Rows: len(own), Cols: 1}}
		factors, err := e.Input(shapes, own, 4)
		if err != nil {
			return err
		}
		n, err := e.Normal(size, factors, own, true)
		if err != nil {
			return err
		}
		x, err := e.Invert(n, false)
		if err != nil {
			return err
		}
		refined, rest, err := e.Refine(n, x)
		if err != nil {
			return err
		}
		limit = e.RestLimit()
		for i, s := range []*spdz.Secret{x, refined, rest} {
			if opened[i], err = e.Open(s); err != nil {
				return err
			}
		}
		return nil
	})
	return opened, limit, report
}

func TestInvertBetweenTwo(t *testing.T) {
	for _, c := range []struct {
		size int
		weak float64
	}{{1, 1}, {2, 0.3}, {5, 0.2}, {14, 0.2}} {
		list, h := triangles(c.size, 0.55, c.weak, 1)
		opened, limit, report := invertBetween(c.size, list, interactivetest.Options{})
		require.NoError(t, report.Err())
		rough := off(h, opened[0], c.size)
		fine := off(h, opened[1], c.size)
		t.Logf("%+v: rough %.1e, fine %.1e, %d rounds", c, rough, fine, report.Rounds)
		if !(rough <= 2e-3) || !(fine <= 1e-5) {
			t.Errorf("%+v: 1 − H·X is %.1e, refined %.1e", c, rough, fine)
		}
		for _, v := range opened[2] {
			if !(math.Abs(v) <= limit) {
				t.Errorf("%+v: a rest of %v, beyond %v", c, v, limit)
			}
		}
	}
}

// A trace above 1 ends the computation before any number opens that it could change.
func TestTooLargeBetweenTwo(t *testing.T) {
	list, _ := triangles(4, 1.3, 0.5, 1)
	opened, _, report := invertBetween(4, list, interactivetest.Options{})
	if err := report.Errors[1]; !errors.Is(err, spdz.ErrOutOfRange) || opened[0] != nil {
		t.Errorf("it ends with %v, and %v opened", err, opened[0])
	}
}

// The parties notice second derivatives that are not the square of the factor beside them, also where these are indefinite or
// huge. They do so before they compute with them.
func TestNoSquareBetweenTwo(t *testing.T) {
	const size = 4
	list, _ := triangles(size, 0.5, 0.5, 1)
	for at := range size * (size + 1) / 2 {
		lists := 0
		opened, _, report := invertBetween(size, list, interactivetest.Options{
			Tamper: func(from, _, _ int, body []byte) ([]byte, bool) {
				if from != 1 || len(body) != size*(size+1)/2*wide.Size {
					return body, true
				}
				if lists++; lists == 2 { // behind the factor
					body = slices.Clone(body)
					body[at*wide.Size+8] ^= 4
				}
				return body, true
			},
		})
		if cheat := (*spdz.CheatError)(nil); !errors.As(report.Errors[2], &cheat) || opened[0] != nil {
			t.Errorf("entry %d: it ends with %v, and %v opened", at, report.Errors[2], opened[0])
		}
	}
}
