package report

import (
	"fmt"
	"slices"
	"strings"

	"consilium/internal/base/figure"
	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/plain"
	"consilium/model/table"
)

// splineVariable returns the name of the variable in ns(age) or ns(log(age)).
func splineVariable(s analysis.Spline) string {
	return strings.TrimRight(s.Term[strings.LastIndex(s.Term, "(")+1:], ")")
}

// isSplineColumn reports whether a term is one basis column of a spline, whose coefficient cannot be interpreted alone.
func isSplineColumn(term string, a analysis.Answer) bool {
	return slices.ContainsFunc(a.Splines, func(s analysis.Spline) bool { return s.Curve != nil && strings.HasPrefix(term, s.Term) })
}

// effect returns an estimate with its interval, as a ratio where the model has ratios.
func effect(e analysis.Effect, ratio string) [3]analysis.Number {
	if ratio == "" {
		return [3]analysis.Number{e.Estimate, e.ConfLow, e.ConfHigh}
	}
	return analysis.Term{Estimate: e.Estimate, ConfLow: e.ConfLow, ConfHigh: e.ConfHigh}.Ratios()
}

func effectName(ratio string) string {
	if ratio == "" {
		return "difference"
	}
	return ratio + " ratio"
}

// splineGrid compares values of a variable with one that is near the mean.
func splineGrid(s analysis.Spline, a analysis.Answer, d *table.Dictionary) grid {
	ratio := a.Terms[0].Ratio
	g := grid{{words.Capital(label(splineVariable(s), d)), effectName(ratio), "95 % interval"}}
	for _, e := range s.Curve {
		row := []string{short(e.At, 4), "compared with this", ""}
		x := effect(e, ratio)
		if e.At != s.Reference {
			row = []string{row[0], digits(x[0], 3), interval(x[1], x[2], 3)}
		}
		g = append(g, row)
	}
	return g
}

// splineTests says whether a variable has any effect, whether the effect is curved, and where the knots are.
func splineTests(a analysis.Answer, d *table.Dictionary) string {
	var lines []string
	for _, s := range a.Splines {
		var said []string
		if s.Whole != nil {
			said = append(said, "any effect, p = "+probability(s.Whole.PValue))
		}
		if s.Bend != nil {
			said = append(said, "non-linearity, p = "+probability(s.Bend.PValue))
		}
		for _, places := range []struct {
			name string
			at   []analysis.Number
		}{{"knots", s.Knots}, {"straight beyond", s.Boundary}} {
			var list []string
			for _, x := range places.at {
				list = append(list, short(x, 4))
			}
			if list != nil {
				said = append(said, places.name+" "+words.And(list))
			}
		}
		lines = append(lines, fmt.Sprintf("%s: %s.", words.Capital(plain.Label(splineVariable(s), d)), strings.Join(said, "; ")))
	}
	// probability writes a small p as "<0.001", which takes no equals sign.
	return strings.ReplaceAll(strings.Join(lines, "\n"), "= <", "< ")
}

// splineFigures draws the curves. Ratios have a logarithmic axis: a half and 2 are equally far from 1.
func splineFigures(a analysis.Answer, d *table.Dictionary) (list []drawn, err error) {
	for _, s := range a.Splines {
		if s.Curve == nil {
			continue
		}
		ratio := a.Terms[0].Ratio
		c := figure.Curve{Name: s.Term}
		none := 0.0
		if ratio != "" {
			none = 1
		}
		for _, e := range s.Curve {
			x := effect(e, ratio)
			c.X = append(c.X, float64(e.At))
			c.Y = append(c.Y, float64(x[0]))
			c.Low = append(c.Low, float64(x[1]))
			c.High = append(c.High, float64(x[2]))
		}
		f := figure.Figure{X: label(splineVariable(s), d), Y: effectName(ratio), LogY: ratio != "", XMin: c.X[0], OnPage: true}
		// The line of no difference is grey, colour 8 of the palette.
		f.Curves = []figure.Curve{c, {Name: "no difference", X: []float64{c.X[0], c.X[len(c.X)-1]}, Y: []float64{none, none},
			Style: figure.Dashed, Colour: 8}}
		shown, err := draw(f, "The effect of "+plain.Label(splineVariable(s), d)+"; its numbers are in the table.",
			fmt.Sprintf("Each value is compared with %s. The shaded band is the 95 %% interval.", short(s.Reference, 4)))
		if err != nil {
			return nil, err
		}
		list = append(list, *shown)
	}
	return list, nil
}
