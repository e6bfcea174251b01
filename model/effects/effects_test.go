package effects

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/fitted"
	"consilium/model/table"
)

// drawAnswer returns a network with random weights, of a stage and of so many numbers. Their centres are stage II and 50.
func drawAnswer(scale fitted.Scale, numbers int, hidden ...int) analysis.Answer {
	d := &table.Dictionary{Variables: []table.Variable{{Name: "stage", Label: "<Stage>", Levels: []string{"I", "II", "III", "IV"}}}}
	n := &fitted.Network{Hidden: hidden, Activation: "tanh", Missing: table.ImputeTypical, Tolerant: true, Joined: map[string][]string{"stage": {"IV"}}}
	addColumn := func(f fitted.Factor, mean, sd float64) {
		n.Columns = append(n.Columns, fitted.Standardised{Factors: []fitted.Factor{f}, Mean: mean, SD: sd})
	}
	addColumn(fitted.Factor{Variable: "stage", Level: "II"}, 1, 0.5)
	addColumn(fitted.Factor{Variable: "stage", Level: "III"}, 0, 0.4)
	for i := range numbers {
		d.Variables = append(d.Variables, table.Variable{Name: fmt.Sprint("x", i), Unit: "mg/dl", Range: [2]float64{40, 200}, Step: 1})
		addColumn(fitted.Factor{Variable: fmt.Sprint("x", i)}, 50, 10)
	}
	addColumn(fitted.Factor{Variable: "x0", Function: table.ImputeIndicator}, 0, 0.5)
	if scale == fitted.Class {
		n.Levels = []string{"home", "ward", "dead"}
	}

	random := rand.New(rand.NewPCG(1, 2))
	inputs := len(n.Columns)
	for _, units := range append(slices.Clone(hidden), max(1, len(n.Levels))) {
		for range units * (1 + inputs) {
			n.Weights = append(n.Weights, random.NormFloat64())
		}
		inputs = units
	}

	a := analysis.Answer{Question: "nnet(y ~ . - later)", Model: &fitted.Model{Scale: scale, Network: n, Dictionary: d}}
	a.Variables = append(d.Entries(nil), table.Entry{Name: "y"}, table.Entry{Name: "rare"})
	return a
}

func TestEffectsAreThePredictionsForATypicalPatient(t *testing.T) {
	for _, scale := range []fitted.Scale{fitted.Probability, fitted.Value, fitted.Hazard, fitted.Class} {
		for _, hidden := range [][]int{nil, {3, 2}} {
			a := drawAnswer(scale, 2, hidden...)
			for _, in := range Of(a).Inputs {
				if in.Variable.Name == "x0" {
					in.Points = append(in.Points, in.Apart[0])
				}

				for _, p := range in.Points {
					patient := &table.Table{Dictionary: a.Model.Dictionary, Rows: 1, Columns: map[string][]float64{"stage": {1}, "x0": {50}, "x1": {50}}}
					patient.Columns[in.Variable.Name][0] = p.Value
					want := a.Model.Predict(patient)
					if scale == fitted.Class {
						want = a.Model.Probabilities(patient)[0]
					}
					if !slices.EqualFunc(p.Predictions, want, func(a, b float64) bool { return math.Abs(a-b) <= 1e-9 }) {
						t.Errorf("%s, hidden %v: %s = %v gives %v, want %v", scale, hidden, in.Variable.Name, p.Value, p.Predictions, want)
					}
				}
			}
		}
	}
}

func TestInputsAreOrderedByTheirEffectWithinTheirRange(t *testing.T) {
	a := drawAnswer(fitted.Value, 3)
	a.Model.Network.Weights = []float64{0, 2, 0, 1, -2, 0, 0}
	e := Of(a)
	if got, want := e.Strongest(), "Strongest inputs: x1, stage and x0.\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	for _, want := range []string{"prediction\nx1,40,mg/dl,false,,2\n", "x1,70,mg/dl,false,,-4\nstage,I,,false,,-4\n", "stage,IV,,true,,-4\n"} {
		if !strings.Contains(e.CSV(), want) {
			t.Errorf("want %q in:\n%s", want, e.CSV())
		}
	}
}

func TestAnInputIsNotNamedForItsAbsence(t *testing.T) {
	a := drawAnswer(fitted.Value, 2)
	a.Model.Network.Weights = []float64{0, 0, 0, 0.1, 1, 5}
	if got, want := Of(a).Strongest(), "Strongest inputs: whether x0 is missing and x1.\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestARareFlagHasBothItsValues(t *testing.T) {
	a := drawAnswer(fitted.Value, 1)
	a.Model.Network.Columns[2].Mean = 0
	a.Model.Network.Columns[2].SD = 0.1
	if got := grid(a.Model.Network, &table.Variable{Name: "x0", Range: [2]float64{0, 1}, Step: 1}); !slices.Equal(got, []float64{0, 1}) {
		t.Errorf("got %v, want 0 and 1", got)
	}
}

func TestThePageFoldsWeakInputsAndNamesTheOthers(t *testing.T) {
	for _, isConstant := range []bool{false, true} {
		a := drawAnswer(fitted.Hazard, 149)
		a.Model.Network.Tolerant = false // so stage IV has no prediction
		if isConstant {
			clear(a.Model.Network.Weights)
		}
		page, err := Of(a).HTML(nil)
		require.NoError(t, err)

		shown, folded, _ := strings.Cut(string(page), "<details")
		if strings.Count(shown, "<svg") != 12 || strings.Count(folded, "<svg") != 138 || strings.Contains(shown+folded, "NaN") {
			t.Errorf("want 12 and 138 plots without NaN, got:\n%s", page)
		}
		for _, want := range []string{"&lt;Stage&gt;", "mg/dl", "another level: IV.", "Left out of the model: later and rare.", "not causal"} {
			if !strings.Contains(shown+folded, want) {
				t.Errorf("the page lacks %q", want)
			}
		}
	}
}

func TestOnlyPlainInputsHaveEffects(t *testing.T) {
	a := drawAnswer(fitted.Value, 1)
	for _, a.Question = range []string{"nnet(y ~ x0 + I(x0^2))", "nnet(y ~ x0 * stage)", "nnet(y ~ log(x0))", "lm(y ~ x0)"} {
		if Of(a) != nil {
			t.Errorf("%s has effects", a.Question)
		}
	}
}

// The typical patient's risk is 0.1 %, so as probabilities x0 would hardly leave the axis, beside x1, which reaches 50 %.
func TestAnEffectOnASmallRiskIsVisible(t *testing.T) {
	a := drawAnswer(fitted.Probability, 2)
	a.Model.Network.Weights = []float64{-7, 0, 0, 1, 3.5, 0}
	e := Of(a)

	y, points := e.commonAxis(), e.Inputs[1].Points
	if rise := y.place(points[0].Predictions[0]) - y.place(points[len(points)-1].Predictions[0]); !(rise >= 20) {
		t.Errorf("%s rises by %v of 100 pixels, want at least 20", e.Inputs[1].Variable.Name, rise)
	}
	if ticks := y.ticks(0); len(ticks) < 3 {
		t.Errorf("the axis has the ticks %v", ticks)
	}
}

func TestANumberWithoutARangeStaysNearItsCentre(t *testing.T) {
	a := drawAnswer(fitted.Value, 2)
	unbounded := a.Model.Dictionary.Find("x1")
	unbounded.Range, unbounded.Step = table.NoRange, 0

	for _, in := range Of(a).Inputs {
		want, isNumber := map[string][2]float64{"x0": {40, 70}, "x1": {35, 65}}[in.Variable.Name]
		if got := [2]float64{in.Points[0].Value, in.Points[len(in.Points)-1].Value}; isNumber && got != want {
			t.Errorf("%s runs over %v, want %v", in.Variable.Name, got, want)
		}
	}
}

func TestANumberWithoutARangeTakesOnlyPossibleValues(t *testing.T) {
	for name, c := range map[string]struct{ mean, sd, low, high float64 }{
		"a probability":  {0.51, 0.35, 0, 1},
		"a skewed value": {1.6, 2, 0, 4.6},
		"a z-score":      {0.1, 1, -1.4, 1.6},
	} {
		a := drawAnswer(fitted.Value, 2)
		v := a.Model.Dictionary.Find("x1")
		v.Range, v.Step = table.NoRange, 0
		column := findColumn(a.Model.Network, fitted.Factor{Variable: v.Name})
		column.Mean, column.SD = c.mean, c.sd

		points := vary(a.Model, v).Points
		low, high := points[0].Value-c.low, c.high-points[len(points)-1].Value
		if step := 0.15 * c.sd; !(low >= -1e-9 && low < step && high >= -1e-9 && high < step) {
			t.Errorf("%s runs from %v to %v, want about %v to %v", name, points[0].Value, points[len(points)-1].Value, c.low, c.high)
		}
	}
}

func TestEachPlotOfARatioNamesItsReference(t *testing.T) {
	for scale, want := range map[fitted.Scale][2]int{fitted.Hazard: {3, 2}, fitted.Probability: {0, 0}} {
		a := drawAnswer(scale, 2)
		page, err := Of(a).HTML(a.Model.Dictionary)
		require.NoError(t, err)
		if got := [2]int{strings.Count(string(page), "Against the average patient"), strings.Count(string(page), "who has 50.")}; got != want {
			t.Errorf("%s: got %v references and centres, want %v", scale, got, want)
		}
	}
}
