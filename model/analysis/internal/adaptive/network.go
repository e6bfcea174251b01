package adaptive

import (
	"slices"

	"consilium/model"
	"consilium/model/analysis/internal/num"
	"consilium/model/fitted"
	"consilium/model/table"
)

// This file turns a fit into the perceptron of a model file, whose inputs are the standardised columns without units and widths.

// Network returns the latest model, whose outputs are the scores. It has no weights before the moments.
//
// Each shape becomes two rectified units. Each output's straight part s passes through two more, as max(0, s) − max(0, −s). Without
// shapes there is no hidden layer.
func (f Fit) Network() *fitted.Network {
	n := &fitted.Network{Columns: f.standardisedColumns(), Hidden: []int{}, Missing: table.ImputeMean, Tolerant: true, Cutoff: f.cutoff}
	if f.hasOpenLevels() {
		n.OpenLevels, n.Codes = true, f.codes()
	}
	outputs := slices.Collect(slices.Chunk(f.latestWeights(), f.columns()))
	if f.shapes == nil || outputs == nil {
		for _, weights := range outputs {
			n.Weights = append(n.Weights, f.straightPart(weights)...)
		}
		return n
	}

	n.Hidden = []int{2*len(f.shapes) + 2*len(outputs)}
	n.Activation = "relu"
	for _, s := range f.shapes {
		for _, u := range forms[s.form].units {
			unit := make([]float64, 1+f.Features())
			f.addLine(unit, 1, u.input, s)
			n.Weights = append(n.Weights, unit...)
		}
	}
	for _, weights := range outputs {
		straight := f.straightPart(weights)
		n.Weights = num.AppendMultiple(append(n.Weights, straight...), -1, straight)
	}

	for output, weights := range outputs {
		n.Weights = append(n.Weights, 0)
		for i, s := range f.shapes {
			for _, u := range forms[s.form].units {
				n.Weights = append(n.Weights, weights[1+f.Features()+i]*s.width*u.weight)
			}
		}
		passing := make([]float64, 2*len(outputs))
		passing[2*output], passing[2*output+1] = 1, -1
		n.Weights = append(n.Weights, passing...)
	}
	return n
}

// straightPart returns the bias and the columns' weights in one output's score, without the rectified units.
func (f Fit) straightPart(weights []float64) []float64 {
	part := []float64{weights[0]}
	for j := range f.Features() {
		part = append(part, float64(weights[1+j]*f.widths[j]*f.unit(j)))
	}
	for i, s := range f.shapes {
		straight := forms[s.form].straight
		straight.constant -= s.centre
		f.addLine(part, weights[1+f.Features()+i]*s.width, straight, s)
	}
	return part
}

// addLine adds a multiple of a line in a shape's features to a bias and the columns' weights.
func (f Fit) addLine(weights []float64, factor float64, l line, s shape) {
	weights[0] += float64(factor * l.constant)
	weights[1+s.first] += float64(factor * l.first * f.unit(s.first))
	weights[1+s.second] += float64(factor * l.second * f.unit(s.second))
}

// standardisedColumns describes the inputs of [Fit.Network].
func (f Fit) standardisedColumns() (columns []fitted.Standardised) {
	add := func(name string, factor fitted.Factor, mean, sd float64) {
		column := fitted.Column{Name: name, Factors: []fitted.Factor{factor}}
		columns = append(columns, fitted.Standardised{Column: column, Mean: mean, SD: sd})
	}

	for _, n := range f.inputNumbers() {
		name := f.Inputs[n.column].Name
		add(name, fitted.Factor{Variable: name}, n.centre, n.spread)
	}
	for _, l := range f.levels {
		v := f.Inputs[l.column]
		factor := fitted.Factor{Variable: v.Name}
		switch heap, isHeap := f.heapOf(l); {
		case l.isGap:
			factor.Function = table.ImputeIndicator
		case isHeap:
			factor = fitted.Heap(v.Name, heap)
		case l.code > len(v.Levels):
			factor.Function = table.UnlistedIndicator
		default:
			add(v.Name+v.Levels[l.code], fitted.Factor{Variable: v.Name, Level: v.Levels[l.code]}, l.share, indicatorSpread)
			continue
		}
		add(factor.String(), factor, l.share, indicatorSpread)
	}
	return columns
}

// codes returns, by input, the numbers that count as gaps.
func (f Fit) codes() map[string][]float64 {
	codes := map[string][]float64{}
	for _, n := range f.inputNumbers() {
		if len(n.codes) > 0 {
			codes[f.Inputs[n.column].Name] = slices.Sorted(slices.Values(n.codes))
		}
	}
	return codes
}

// Design returns the inputs of [Fit.Network] for a table, after a column of ones.
func (f Fit) Design(t *table.Table) model.Design {
	read := f.rowReader(t)
	d := model.Design{X: model.NewMatrix(t.Rows, 1+f.Features()), Y: t.Columns[f.Outcome.Name]}
	for i := range t.Rows {
		d.X.Data[i*d.X.Stride] = 1
		f.standardise(read(i), d.X.Data[i*d.X.Stride+1:])
	}
	return d
}

// Shaped returns the names of the inputs that have a curve, and of those that form pairs.
func (f Fit) Shaped() (curved []string, pairs [][2]string) {
	for _, s := range f.shapes {
		first, second := f.inputOf(s.first), f.inputOf(s.second)
		names := [2]string{f.Inputs[min(first, second)].Name, f.Inputs[max(first, second)].Name}
		if s.form != pair && !slices.Contains(curved, names[0]) {
			curved = append(curved, names[0])
		} else if s.form == pair && !slices.Contains(pairs, names) {
			pairs = append(pairs, names)
		}
	}
	return curved, pairs
}
