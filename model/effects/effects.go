// Package effects shows what an nnet has learned: its prediction as one input varies, with all other columns at their centres.
//
// It reads only an answer and its model, and never a table or a policy. So the result is the same at every hospital, and costs no privacy.
package effects

import (
	"cmp"
	"math"
	"slices"

	"consilium/model/analysis"
	"consilium/model/fitted"
	"consilium/model/formula"
	"consilium/model/nnetcall"
	"consilium/model/table"
)

const (
	// A number varies by so many standard deviations to either side of its centre. Without a range that cuts off impossible values, it
	// stays nearer.
	reach             = 2
	reachWithoutRange = 1.5

	gridPoints = 21 // of a number, unless its step allows fewer
)

// Effects has the effects of a model's inputs.
type Effects struct {
	Inputs  []Input  // the strongest first
	LeftOut []string // inputs that the call subtracts, or that the training has given up
	Related []string // inputs that share a level, so that varying one alone describes no real patient

	model *fitted.Model
}

// Input is the effect of one variable.
type Input struct {
	Variable *table.Variable
	Points   []Point
	Apart    []Point // the values that lie on no axis, if the model has columns for them: heaps, unlisted texts and a gap
	Size     float64 // the range of the predictions, on the scale of link; of several classes, the largest

	sizeOfValues float64 // the same without a gap
}

// Point is one value of an input.
type Point struct {
	Value       float64   // a number, or the index of a level
	Predictions []float64 // one, or one for each class; NaN where the model gives none
	IsJoined    bool      // the model cannot tell the level from another
}

// Of returns the effects in an answer. It returns nil unless that is an nnet of plain inputs, since terms such as age and I(age^2) cannot
// vary one at a time.
func Of(a analysis.Answer) *Effects {
	call, isNetwork := nnetcall.Read(a.Question)
	if !isNetwork || a.Model == nil || a.Model.Network == nil || call.Inputs.Find(isCompound) != nil {
		return nil
	}

	e := &Effects{model: a.Model, LeftOut: findLeftOut(a, call)}
	for _, name := range a.Model.Variables() {
		e.Inputs = append(e.Inputs, vary(a.Model, a.Model.Dictionary.Find(name)))
	}
	if e.Inputs == nil {
		return nil
	}
	e.Related = findRelated(a.Model.Variables(), call)

	// Sizes are compared in single precision, lest a last digit that depends on the processor decide the order.
	slices.SortStableFunc(e.Inputs, func(a, b Input) int { return cmp.Compare(float32(b.Size), float32(a.Size)) })
	return e
}

// isCompound reports whether a part of a formula is a function or an interaction.
func isCompound(e formula.Expr) bool {
	return e.Kind == formula.Call || e.Kind == formula.Operator && e.Text != "+" && e.Text != "-"
}

func findLeftOut(a analysis.Answer, call nnetcall.Call) []string {
	names := call.Inputs.Names()
	if slices.Contains(names, ".") {
		for _, v := range a.Variables {
			names = append(names, v.Name)
		}
	}

	used := slices.Concat(a.Model.Variables(), call.Outcome.Names(), []string{"."})
	names = slices.DeleteFunc(names, func(name string) bool { return slices.Contains(used, name) })
	slices.Sort(names)
	return slices.Compact(names)
}

func findRelated(inputs []string, call nnetcall.Call) (names []string) {
	for merged, by := range call.Lists()[nnetcall.MergedBy] {
		for _, other := range by {
			if slices.Contains(inputs, merged) && slices.Contains(inputs, other) {
				names = append(names, merged, other)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// vary computes the effect of one variable.
func vary(whole *fitted.Model, v *table.Variable) Input {
	m := restrict(whole, v.Name)
	values := grid(m.Network, v)
	joined := joinedLevels(m.Network, v)

	in := Input{Variable: v}
	for i, predictions := range predict(m, v.Name, values) {
		in.Points = append(in.Points, Point{values[i], predictions, v.Levels != nil && slices.Contains(joined, v.Levels[i])})
	}

	setApart := func(x float64) {
		in.Apart = append(in.Apart, Point{Value: x, Predictions: predict(m, v.Name, []float64{x})[0]})
	}
	for _, heap := range m.Network.Heaps(v) {
		setApart(heap)
	}
	if findColumn(m.Network, fitted.Factor{Variable: v.Name, Function: table.UnlistedIndicator}) != nil {
		setApart(table.Unlisted(0))
	}
	in.sizeOfValues = in.size(m.Scale)

	if findColumn(m.Network, fitted.Factor{Variable: v.Name, Function: table.ImputeIndicator}) != nil {
		setApart(math.NaN())
	}
	in.Size = in.size(m.Scale)

	// The sizes come first, so that all inputs are ranked over the same reach.
	if c := findColumn(m.Network, fitted.Factor{Variable: v.Name}); c != nil && v.Range == table.NoRange {
		in.Points = slices.DeleteFunc(in.Points, func(p Point) bool { return mayBeImpossible(p.Value, c.Mean, c.SD) })
	}
	return in
}

// mayBeImpossible judges a value of a number whose range is unknown. Unless the number is centred near 0, it may never be negative, and
// it may be a proportion if its variance is at most mean × (1 − mean). A wrong guess only shortens a plot.
func mayBeImpossible(x, mean, sd float64) bool {
	return x < 0 && mean > sd/4 || x > 1 && sd*sd <= mean*(1-mean)
}

func (in Input) size(scale fitted.Scale) (size float64) {
	for output := range in.Points[0].Predictions {
		low, high := in.extremes(output)
		if low > high { // the model gives no prediction
			continue
		}
		if span := link(scale, high) - link(scale, low); span > size {
			size = span
		}
	}
	return size
}

// minRisk is the distance from 0 and 1 below which probabilities are not told apart.
const minRisk = 1e-6

// link maps a prediction to the scale on which effects are compared and drawn. As a difference of probabilities, an effect would vanish
// wherever the typical patient's risk is small.
func link(scale fitted.Scale, y float64) float64 {
	switch scale {
	case fitted.Hazard:
		return math.Log(y)
	case fitted.Probability:
		y = min(max(y, minRisk), 1-minRisk)
		return math.Log(y / (1 - y))
	}
	return y
}

// extremes returns the least and the greatest prediction of one output.
func (in Input) extremes(output int) (low, high float64) {
	low, high = math.Inf(1), math.Inf(-1)
	for _, p := range slices.Concat(in.Points, in.Apart) {
		if y := p.Predictions[output]; !math.IsNaN(y) {
			low, high = min(low, y), max(high, y)
		}
	}
	return low, high
}

// restrict returns the model of one variable. A column at its centre is standardised to 0, so the others drop out of the first layer.
func restrict(whole *fitted.Model, variable string) *fitted.Model {
	n := *whole.Network
	isOther := func(c fitted.Standardised) bool { return c.Factors[0].Variable != variable }
	first := n.Layers()[0]

	var weights []float64
	for unit, bias := range first.Bias {
		weights = append(weights, bias)
		for j, c := range n.Columns {
			if !isOther(c) {
				weights = append(weights, first.Weights[unit][j])
			}
		}
	}
	n.Weights = append(weights, n.Weights[len(first.Bias)*(1+len(n.Columns)):]...)
	n.Columns = slices.DeleteFunc(slices.Clone(n.Columns), isOther)

	return &fitted.Model{Scale: whole.Scale, Network: &n, Dictionary: whole.Dictionary}
}

// predict returns the outputs of a restricted model for each value.
func predict(m *fitted.Model, variable string, values []float64) [][]float64 {
	t := &table.Table{Dictionary: m.Dictionary, Rows: len(values), Columns: map[string][]float64{variable: values}}
	if m.Scale == fitted.Class {
		return m.Probabilities(t)
	}
	return slices.Collect(slices.Chunk(m.Predict(t), 1))
}

// grid returns the values through which a variable varies, in ascending order.
func grid(n *fitted.Network, v *table.Variable) (values []float64) {
	if v.Levels != nil {
		for level := range v.Levels {
			values = append(values, float64(level))
		}
		return values
	}

	c := findColumn(n, fitted.Factor{Variable: v.Name})
	heaps := n.Heaps(v)
	if c == nil && heaps != nil {
		return heaps[:1]
	}
	if c == nil { // only its absence counts, so any value will do
		return []float64{min(max(0, v.Range[0]), v.Range[1])}
	}

	radius := max(reach*c.SD, v.Step) // two standard deviations of a rare flag are less than its step
	if v.Range == table.NoRange {
		radius = reachWithoutRange * c.SD
	}
	low := max(c.Mean-radius, v.Range[0])
	high := min(c.Mean+radius, v.Range[1])
	for i := range gridPoints {
		x := low + (high-low)*float64(i)/(gridPoints-1)
		if v.Step > 0 {
			x = math.Round(x/v.Step) * v.Step
		}
		values = append(values, min(max(x, v.Range[0]), v.Range[1]))
	}
	return slices.DeleteFunc(slices.Compact(values), func(x float64) bool { return slices.Contains(heaps, x) })
}

func findColumn(n *fitted.Network, f fitted.Factor) *fitted.Standardised {
	at := slices.IndexFunc(n.Columns, func(c fitted.Standardised) bool { return c.Factors[0] == f })
	if at < 0 {
		return nil
	}
	return &n.Columns[at]
}

// joinedLevels returns the levels that are listed as joined, and the others without a column if several share the reference.
func joinedLevels(n *fitted.Network, v *table.Variable) []string {
	references := slices.DeleteFunc(slices.Clone(v.Levels), func(other string) bool {
		return slices.Contains(n.Joined[v.Name], other) || findColumn(n, fitted.Factor{Variable: v.Name, Level: other}) != nil
	})
	if len(references) == 1 {
		return n.Joined[v.Name]
	}
	return append(references, n.Joined[v.Name]...)
}
