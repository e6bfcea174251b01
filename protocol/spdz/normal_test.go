package spdz

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"consilium/internal/test/long"
)

// equations are one party's part of some equations, and the sum of all parts.
type equations struct {
	size    int
	factors [][]float64
	own     [][]float64 // triangles by party from 0, and right sides
	h       []float64
	g       []float64
}

// newEquations returns sums of squares whose trace is room. The weaker directions have smaller values.
func newEquations(size, parties int, room float64, seed uint64, weak float64) *equations {
	random := rand.New(rand.NewPCG(seed, 1))
	q := &equations{size: size, h: make([]float64, size*size), g: make([]float64, size)}
	trace := 0.0
	for range parties {
		var l []float64
		for i := range size {
			scale := math.Pow(weak, float64(i)/float64(size-1))
			for j := range i + 1 {
				v := random.NormFloat64() * scale * 0.2
				if i == j {
					v = scale
				}
				l = append(l, v)
			}
		}
		for _, v := range l {
			trace += v * v
		}
		q.factors = append(q.factors, l)
	}
	for _, l := range q.factors {
		for i := range l {
			l[i] *= math.Sqrt(room / trace)
		}
		g := make([]float64, size)
		for i := range size {
			g[i] = random.Float64()*2 - 1
			q.g[i] += g[i]
			for j := range size {
				for m := range min(i, j) + 1 {
					q.h[i*size+j] += l[i*(i+1)/2+m] * l[j*(j+1)/2+m]
				}
			}
		}
		q.own = append(q.own, g)
	}
	return q
}

// off returns the largest entry of 1 − h·x.
func (q *equations) off(x []float64) (largest float64) {
	for i := range q.size {
		for j := range q.size {
			v := 0.0
			for m := range q.size {
				v -= q.h[i*q.size+m] * x[m*q.size+j]
			}
			if i == j {
				v++
			}
			largest = max(largest, math.Abs(v))
		}
	}
	return largest
}

// inverse has what opens of the inverse of the parties' equations.
type inverse struct {
	rough  []float64
	fine   []float64
	rest   float64
	limit  float64 // the largest
	broken bool
	rounds int
}

func invert(t *testing.T, parties, threshold int, equationsOf func(room float64) *equations) (q *equations, out inverse) {
	report := run(t, parties, Config{Threshold: threshold}, 3, func(e *Engine) error {
		own := equationsOf(e.Room())
		e.SetFraction(e.NormalFraction())
		shapes := make([]Shape, parties+1)
		for p := 1; p <= parties; p++ {
			shapes[p] = Shape{len(own.factors[0]), 1}
		}
		factors, err := e.Input(shapes, own.factors[e.Self()-1], 4)
		if err != nil {
			return err
		}
		n, err := e.Normal(own.size, factors, own.factors[e.Self()-1], true)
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
		var opened [3][]float64
		for i, s := range []*Secret{x, refined, rest} {
			if opened[i], err = e.Open(s); err != nil {
				return err
			}
		}
		broken, err := e.Broken()
		if e.Self() == 1 {
			q, out = own, inverse{opened[0], opened[1], slices.Max(opened[2]), e.RestLimit(), broken, 0}
		}
		return err
	})
	out.rounds = report.Rounds
	return q, out
}

func TestInvert(t *testing.T) {
	long.SkipIfShort(t)

	for _, c := range []struct {
		parties   int
		threshold int
		size      int
		weak      float64
	}{{4, 1, 14, 0.2}, {3, 1, 2, 0.3}, {5, 2, 6, 0.2}, {3, 1, 1, 1}, {7, 3, 4, 0.4}} {
		for seed := range uint64(3) {
			q, got := invert(t, c.parties, c.threshold, func(room float64) *equations {
				return newEquations(c.size, c.parties, room, seed, c.weak)
			})
			t.Logf("%+v: rough %.1e, fine %.1e, rest %.1e of %.1e, %d rounds", c, q.off(got.rough), q.off(got.fine), got.rest, got.limit,
				got.rounds)
			if got.broken || !(q.off(got.rough) <= 1e-3) || !(q.off(got.fine) <= 1e-6) || !(math.Abs(got.rest) <= got.limit) {
				t.Errorf("%+v, seed %d: 1 − H·X is %.1e, refined %.1e, %+v", c, seed, q.off(got.rough), q.off(got.fine), got)
			}
		}
	}
}

// If one column follows from others there is no inverse. No number explodes, and the parties notice it.
func TestInvertSingular(t *testing.T) {
	_, got := invert(t, 4, 1, func(room float64) *equations {
		q := newEquations(5, 4, room*0.9, 1, 0.3)
		for _, l := range q.factors { // the fourth row of each is the second one again
			copy(l[6:10], []float64{l[1], l[2], 0, 0})
		}
		return q
	})
	_, reach := accuracy{minEigenvalue(5), fineTolerance}.schedule()
	for _, v := range got.rough {
		if got.broken || !(math.Abs(v) <= reach[len(reach)-1]) {
			t.Errorf("the inverse has %v, broken %v", v, got.broken)
		}
	}
	if !(got.rest >= 0.4) {
		t.Errorf("of two columns one follows from the other, and the rest is %v", got.rest)
	}
}

// If a party's moments are too large, everything that opens after them is random.
func TestNormalTooLarge(t *testing.T) {
	_, got := invert(t, 4, 1, func(room float64) *equations {
		q := newEquations(5, 4, room*0.9, 1, 0.3)
		q.factors[2][0] = 3
		return q
	})
	if !got.broken {
		t.Error("a trace above 1 was taken")
	}
	for _, v := range got.rough {
		if !(math.Abs(v) >= 1e9) {
			t.Errorf("%v opened after a broken promise", v)
		}
	}
}
