package adaptive

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"gonum.org/v1/gonum/floats"

	"consilium/model/analysis/internal/num"
	"consilium/model/table"
)

// survivalFits returns the fit before each sum of a training on invented patients, whose inputs are two numbers.
func survivalFits() (fits []Fit) {
	number := func(name string) *table.Variable { return &table.Variable{Name: name, Range: table.NoRange} }
	p := Problem{Time: number("days"), Outcome: number("died"), Classes: 2, Revision: Revision}
	p.Inputs = []*table.Variable{number("a"), number("b")}

	random := rand.New(rand.NewPCG(1, 1))
	rows := &table.Table{Dictionary: &table.Dictionary{}, Rows: 300, Columns: map[string][]float64{}}
	for _, v := range p.Inputs {
		rows.Dictionary.Variables = append(rows.Dictionary.Variables, *v)
	}
	for range rows.Rows {
		a, b := random.NormFloat64(), random.NormFloat64()
		death, end := 100*random.ExpFloat64()*math.Exp(-a), 300*random.Float64()
		for name, x := range map[string]float64{"a": a, "b": b, "days": min(death, end), "died": num.Indicator(death < end)} {
			rows.Columns[name] = append(rows.Columns[name], x)
		}
	}

	for f := (Fit{Problem: p, Number: 1}); !f.Done(); {
		fits = append(fits, f)
		sum := f.Next()
		total := make([]float64, sum.Length)
		sum.EachPatient(rows, func(vector []float64) { floats.Add(total, vector) })
		f = sum.Learn(total, 1, Attendance{Hospitals: 1, IsWhole: true})
	}
	return fits
}

// The caller would clip a longer vector, and so keep the guarantee, but the sum would then be biased.
func TestNoRowExceedsTheBoundOfASurvivalSum(t *testing.T) {
	inputs := []float64{0, 0.8, -1.5, 3, -1e9, 1e300, math.NaN()}
	longest := map[stage]float64{}

	for _, f := range survivalFits() {
		if !slices.Contains([]stage{timesStage, gradientStage, checkStage}, f.stage()) || f.Step() > 3 {
			continue
		}
		times := slices.Concat([]float64{0, 1e-300, 7, 1e300, math.Inf(1), -1}, f.binEnds(), f.baseline.ends)
		rises := f.baseline.rises

		for _, factor := range []float64{1, 1e-300, 30, 1e6} { // by which a peer has changed the baseline
			f.baseline.rises = num.Multiple(factor, rises)
			sum := f.Next()
			for i := range len(inputs) * len(inputs) * 2 {
				for _, time := range times {
					row := []float64{inputs[i%len(inputs)], inputs[i/len(inputs)%len(inputs)], time, float64(i / len(inputs) / len(inputs))}
					if sum.begin != nil {
						sum.begin([][]float64{row})
					}
					v := make([]float64, sum.Length-1)
					sum.vector(row, v)

					length := norm(v) / sum.bound
					if !(length <= 1+1e-12) {
						t.Fatalf("in sum %d, the row %v has %v times the bound", f.Number, row, length)
					}
					longest[f.stage()] = max(longest[f.stage()], length)
				}
			}
		}
	}

	for _, s := range []stage{timesStage, gradientStage, checkStage} {
		if !(longest[s] > 0.99) {
			t.Errorf("in stage %d no row has more than %.3f of the bound, so the test is too mild or the noise too large", s, longest[s])
		}
	}
}

func TestTheResidualsAreTheDerivativesOfTheLikelihood(t *testing.T) {
	f := Fit{baseline: baseline{ends: []float64{10, 30}, rises: []float64{0.2, 0.6}}}
	for _, c := range []struct {
		row  []float64
		loss func(first, second float64) float64 // of the intervals' cumulative hazards
	}{
		{[]float64{0, 1}, func(first, _ float64) float64 { return -math.Log(-math.Expm1(-first)) }},
		{[]float64{30, 1}, func(first, second float64) float64 { return first - math.Log(-math.Expm1(-second)) }},
		{[]float64{15, 0}, func(first, second float64) float64 { return first + second/4 }},
		{[]float64{31, 1}, func(first, second float64) float64 { return first + second }},
	} {
		const score, step = 0.5, 1e-7
		first, second := 0.2*math.Exp(score), 0.6*math.Exp(score)
		want := []float64{
			(c.loss(first*(1+step), second) - c.loss(first, second)) / step, (c.loss(first, second*(1+step)) - c.loss(first, second)) / step,
		}
		if got := f.intervalResiduals(score, c.row); !floats.EqualApprox(got, want, 1e-5) {
			t.Errorf("the time and event %v have the residuals %v, want %v", c.row, got, want)
		}
	}
}
