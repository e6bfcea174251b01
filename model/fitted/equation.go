package fitted

import (
	"cmp"
	"math"
	"slices"
	"strconv"

	"consilium/model/table"
)

// Equation is a network without hidden layers in the variables' own units, as a paper prints it. Each score is its intercept plus the sum
// of its coefficients times the terms' values. Its numbers are rounded, so that a score is off by about 10⁻⁵ of the terms' effects.
type Equation struct {
	Scale Scale `json:"scale"`
	// Levels are those of an outcome with more than two. Intercept and each term's Coefficients then have one number for each.
	Levels    []string       `json:"levels,omitempty"`
	Intercept []float64      `json:"intercept"`
	Terms     []EquationTerm `json:"terms"`
	// Codes has, by variable, the numbers that count as missing.
	Codes map[string][]float64 `json:"codes,omitempty"`
}

// EquationTerm is a number, or the indicator of a level, a heap, unlisted texts or a missing value.
type EquationTerm struct {
	Factor
	Coefficients []float64 `json:"coefficients"`
	// Filled is the term's value if its variable is missing, and a number's own at its heaps. Without it, such a patient has no prediction.
	Filled *float64 `json:"filled,omitempty"`
	// A recorded number below Low or above High counts as that cutoff.
	Low  *float64 `json:"low,omitempty"`
	High *float64 `json:"high,omitempty"`
}

// equationDigits is the number of significant digits of a coefficient.
const equationDigits = 6

// Equation returns nil unless the model is a network without hidden layers, whose columns have no products and no functions.
func (m *Model) Equation() *Equation {
	if m == nil || m.Network == nil || len(m.Network.Hidden) > 0 || m.Offset != nil {
		return nil
	}
	n := m.Network
	output := n.Layers()[0]
	e := &Equation{Scale: m.Scale, Levels: n.Levels, Intercept: slices.Clone(output.Bias), Terms: []EquationTerm{}, Codes: n.Codes}

	for j, c := range n.Columns {
		if len(c.Factors) != 1 || c.Factors[0].Function != "" && !c.Factors[0].isIndicator() {
			return nil
		}

		// The intercept uses the rounded coefficient, or the rounding would be multiplied by a mean that is far from 0, such as a year's.
		term, origin, slope := m.termOf(c)
		for i, weights := range output.Weights {
			coefficient := roundBeside(weights[j]*slope, weights[j]*slope)
			term.Coefficients = append(term.Coefficients, coefficient)
			e.Intercept[i] -= float64(coefficient * origin)
		}
		e.Terms = append(e.Terms, term)
	}

	for i, weights := range output.Weights {
		largest := 0.0
		for _, w := range weights {
			largest = max(largest, math.Abs(w))
		}
		e.Intercept[i] = roundBeside(e.Intercept[i], cmp.Or(largest, e.Intercept[i]))
	}

	// The terms of a variable stand together, in the order of the dictionary.
	order := m.Variables()
	slices.SortStableFunc(e.Terms, func(a, b EquationTerm) int {
		return cmp.Compare(slices.Index(order, a.Variable), slices.Index(order, b.Variable))
	})
	return e
}

// termOf returns a column's term without coefficients. For the term's value x, the network's input is slope·(x − origin).
func (m *Model) termOf(c Standardised) (term EquationTerm, origin, slope float64) {
	n := m.Network
	term.Factor = c.Factors[0]
	reach := math.Inf(1)
	if n.Cutoff > 0 {
		reach = n.Cutoff * c.SD
	}
	cut := func(x float64) float64 { return max(c.Mean-reach, min(c.Mean+reach, x)) }

	origin, slope = c.Mean, 1/c.SD
	size := c.SD
	if term.isIndicator() {
		// An indicator has two values, so its cutoffs only change the line through them.
		step := cut(1) - cut(0)
		origin, slope, size = (c.Mean-cut(0))/cmp.Or(step, 1), step/c.SD, 1
	} else {
		low, high := math.Inf(-1), math.Inf(1)
		if v := m.Dictionary.Find(term.Variable); n.Tolerant && v.Range != table.NoRange {
			low, high = v.Range[0], v.Range[1]
		}
		if low = cut(low); !math.IsInf(low, 0) {
			term.Low, term.High = new(roundBeside(low, size)), new(roundBeside(cut(high), size))
		}
	}

	if term.indicatesGap() {
		term.Filled = new(1.0)
	} else if n.Missing != "" {
		term.Filled = new(roundBeside(origin, size))
	}
	return term, origin, slope
}

// roundBeside rounds x to the last decimal place that equationDigits digits of size have.
func roundBeside(x, size float64) float64 {
	if x == 0 || size == 0 {
		return 0
	}

	exponent := func(x float64) int { return int(math.Floor(math.Log10(math.Abs(x)))) }
	decimals := equationDigits - 1 + exponent(x) - exponent(size)
	if decimals < 0 {
		return 0
	}
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(x, 'e', decimals, 64), 64) // it has just been formatted
	return rounded
}
