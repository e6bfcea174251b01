package learning

import (
	"errors"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model"
	"consilium/protocol/interactive"
	"consilium/protocol/protocoltest/dealertest"
	"consilium/protocol/protocoltest/interactivetest"
	"consilium/protocol/spdz"
)

// TestFalseScales opens false sums of means and spreads. In each case the study ends, or other hospitals' features stay small
// numbers.
func TestFalseScales(t *testing.T) {
	for _, hospitals := range []int{2, 3} {
		c := newCohort(t, hospitals, 1)
		p := c.plan(hospitals, Settings{})
		step, _ := p.Program.Next(p.Program.Start())
		random := rand.New(rand.NewPCG(1, 1))
		limit := int64(hospitals) * step.Codec.Limit()
		trained := 0
		for range 3000 {
			sums := make([]int64, step.Length)
			values := make([]float64, step.Length)
			sums[0] = int64(1+random.IntN(1<<random.IntN(14))) << step.Codec.FractionBits
			for i := range sums[1:] {
				sums[1+i] = int64(random.Float64() * float64(sums[0])) // some are possible
			}
			for range random.IntN(3) {
				sums[1+random.IntN(len(sums)-1)] = (random.Int64N(2*limit+1) - limit) >> random.IntN(50)
			}
			require.NoError(t, step.Codec.Decode(values, sums))
			state, err := p.Program.Unlimited().Apply(p.Program.Start(), values)
			if err != nil {
				continue
			}
			trained++
			reach := p.featureBound(*state.Standardiser)
			if !(reach <= 1/minRelativeSD+0.01) {
				t.Fatalf("features may be %v, with means %v and spreads %v", reach, state.Standardiser.Mean, state.Standardiser.SD)
			}
			x, _ := p.encodeRows(*state.Standardiser, c.splits[0].Train)
			for _, v := range x {
				if !(math.Abs(v) <= reach) {
					t.Fatalf("a feature is %v, and should be within %v", v, reach)
				}
			}
		}
		if trained == 0 || trained == 3000 {
			t.Errorf("%d sums went on", trained)
		}
	}
}

// liar is a hospital that knows the other's part of the first sum from an earlier start. With its false part, the joint mean of
// every feature is in the middle, and hardly any feature varies. Its rows are as extreme as possible.
type liar struct {
	known []float64
	far   bool
	rows  int
	says  int
	first int // that it shares, announces, and has in the first sum
}

func (l liar) program(p *Plan) interactive.Program {
	return func(ch *interactive.Channel) error {
		e, err := newEngine(ch, p.Config())
		if err != nil {
			return err
		}
		r := &run{Study: &Study{Plan: p}, engine: e, result: &Result{State: p.Program.Start()}}
		if err := r.checkAttempts(); err != nil {
			return err
		}
		update := make([]float64, len(l.known))
		d := p.Training.Inputs
		rows := l.known[0] + float64(l.first)
		for j := range d {
			variance := 0.25
			if l.far {
				variance = 0x1p-30
			}
			update[1+j] = 0.5*rows - l.known[1+j]
			update[1+d+j] = (0.25+variance)*rows - l.known[1+d+j]
		}
		update[0] = float64(l.first)
		if err := r.aggregate(p.Program.Unlimited(), update); err != nil {
			return err
		}
		z := *r.result.State.Standardiser
		if r.result.Rows, err = e.Announce(l.says); err != nil {
			return err
		}
		if err := r.chooseFraction(z, r.result.Rows[1]+l.rows); err != nil {
			return err
		}
		most := math.Ldexp(1, math.Ilogb(r.featureBound(z))+1) - 1 // its proof lets pass that
		x, y := make([]float64, l.rows*d), make([]float64, l.rows)
		for i := range x {
			x[i] = most
		}
		for i := range y {
			y[i] = -1.99
		}
		xs, err := e.Input([]spdz.Shape{{}, {Rows: r.result.Rows[1], Cols: d}, {Rows: l.rows, Cols: d}}, x, most)
		if err != nil {
			return err
		}
		ys, err := e.Input([]spdz.Shape{{}, {Rows: r.result.Rows[1], Cols: 1}, {Rows: l.rows, Cols: 1}}, y, 1.99)
		if err != nil {
			return err
		}
		r.x, r.y = e.Stack(xs[1:]...), e.Stack(ys[1:]...)
		return r.train()
	}
}

// lied returns how an honest hospital's study with a liar ends.
func (c *cohort) lied(l liar) error {
	p := c.plan(2, Settings{})
	var err error
	l.known, err = p.Program.UpdateOfTwo(c.splits[0].Train)
	require.NoError(c.t, err)
	victim := &Study{Plan: p, Train: c.splits[0].Train}
	return interactivetest.Run(interactivetest.Options{}, func(ch *interactive.Channel) error { _, err := victim.Run(ch); return err },
		l.program(p)).Errors[1]
}

// TestExtremeRows checks that no number outgrows its mask. The other hospital chooses its rows, and the scales that suit it best.
func TestExtremeRows(t *testing.T) {
	long.SkipIfShort(t)

	withDealer(t)
	for _, activation := range []string{"", "sigmoid", "tanh", "polynomial"} {
		for _, far := range []bool{false, true} {
			err := ofTwo(t, activation).lied(liar{far: far, rows: 60, says: 60, first: 60})
			if errors.Is(err, dealertest.ErrOutgrown) || far && !errors.Is(err, spdz.ErrOutOfRange) {
				t.Errorf("%q, far %v: it ends with %v", activation, far, err)
			}
		}
	}
}

// A hospital without patients would receive a model of the other's patients alone.
func TestTwoBringRows(t *testing.T) {
	withDealer(t)
	for _, c := range []struct {
		liar liar
		want string
	}{
		{liar{first: 20}, "party 2 announces 0 rows, it takes at least 10"},
		{liar{}, "party 2 announces 0 rows, it takes at least 10"},
		{liar{rows: 20, says: 20, first: 30}, "hospitals announce 35 rows, and had 45 in the sum of means and spreads"},
	} {
		if err := ofTwo(t, "").lied(c.liar); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %v, want an error with %q", c.liar, err, c.want)
		}
	}
	if model.SmallestGroup != 10 {
		t.Error("the texts above say 10")
	}
}
