package report

import (
	"html/template"
	"math"
	"strings"

	"consilium/internal/base/figure"
	"consilium/model/analysis"
	"consilium/model/table"
)

// survivalFigure draws the curves with their intervals, and below them how many patients are at risk. Curves by day fall in
// steps. Where only the ends of intervals are known, they fall evenly.
func survivalFigure(a analysis.Answer, d *table.Dictionary) (*drawn, error) {
	if len(a.Curve) == 0 {
		return nil, nil
	}
	f := figure.Figure{
		Y:      curveKind(a).share,
		X:      label(timeOf(a.Question), d),
		YMin:   0,
		YMax:   1,
		OnPage: true,
		XTicks: axisTimes(a),
		Below:  &figure.Below{Title: "At risk"},
	}

	var outlines []figure.Curve
	for i, group := range groups(a.Curve) {
		// The groups cycle through the four line styles.
		c := figure.Curve{Name: curveName(group[0], d), Style: figure.Style(i % 4)}
		add := func(time float64, p analysis.Point) {
			c.X = append(c.X, time)
			c.Y = append(c.Y, float64(p.Estimate))
			c.Low = append(c.Low, float64(p.ConfLow))
			c.High = append(c.High, float64(p.ConfHigh))
		}
		start := analysis.Number(curveKind(a).start)
		before := analysis.Point{Estimate: start, ConfLow: start, ConfHigh: start}
		add(0, before)
		for _, p := range group {
			// Repeating the previous value makes the curve level: up to an exact time, or up to one step before an interval's first
			// time.
			if !a.Intervals {
				add(float64(p.Time), before)
			} else if level := p.Start - a.Step; a.Step > 0 && level > before.Time {
				add(float64(level), before)
			}
			add(float64(p.Time), p)
			before = p
		}

		// The numbers at risk, for the table below the axis.
		row := []string{group[0].Risk.String()}
		values := valuesOf(a, group, times(a.Curve))
		for tick := range f.XTicks[1:] {
			switch {
			case tick < len(values):
				row = append(row, atRisk(values[tick]))
			case a.Intervals: // the curve may end where few patients are left
				row = append(row, none)
			default:
				row = append(row, "0")
			}
		}
		f.Curves = append(f.Curves, c)
		f.Below.Rows = append(f.Below.Rows, row)
		if outline := boundsOutline(a, group); outline.X != nil {
			outline.Name = "bounds of " + c.Name
			outline.Colour = i + 1
			outlines = append(outlines, outline)
		}
	}
	f.Curves = append(f.Curves, outlines...)

	how := "The shaded bands are 95 % intervals: so far a curve may be off by chance."
	if a.Intervals {
		how += " Times between which fewer than 5 patients had the event are joined."
	}
	if outlines != nil {
		how += " Within a dotted box the course of a curve is not known."
	}
	return draw(f, curveKind(a).title+" over time; the numbers are in the table.", how)
}

// timeOf returns the first argument of Surv in a question.
func timeOf(question string) string {
	_, rest, _ := strings.Cut(question, "Surv(")
	depth := 0
	for i, r := range rest {
		switch {
		case r == '(':
			depth++
		case depth > 0 && r == ')':
			depth--
		case depth == 0 && (r == ',' || r == ')'):
			return strings.TrimSpace(rest[:i])
		}
	}
	return rest
}

// boundsOutline returns a box around each interval in whose middle a curve has bounds.
func boundsOutline(a analysis.Answer, curve []analysis.Point) figure.Curve {
	c := figure.Curve{Style: figure.Dotted}
	if a.Step == 0 {
		return c
	}

	for _, p := range curve {
		middle := valuesOf(a, curve, []analysis.Number{(p.Start + p.Time) / 2})[0]
		from, to := float64(max(0, p.Start-a.Step)), float64(p.Time)
		if hasBounds(middle.Bounds) {
			low := float64(middle.Bounds[0])
			high := float64(middle.Bounds[1])

			// The four corners and back to the first; NaN breaks the line before the next box.
			c.X = append(c.X, from, to, to, from, from, from)
			c.Y = append(c.Y, high, high, low, low, high, math.NaN())
		}
	}
	return c
}

// axisTimes returns the times below which the patients at risk are shown, from 0 on.
func axisTimes(a analysis.Answer) []float64 {
	list := []float64{0}
	for _, time := range times(a.Curve) {
		list = append(list, float64(time))
	}
	return list
}

// calibrationFigure compares predicted probabilities with observed outcomes, in groups of patients.
func calibrationFigure(a analysis.Answer) (*drawn, error) {
	// In the palette, colour 7 is black and 8 is grey.
	groups := figure.Curve{Name: "patients", Dots: true, Colour: 7}
	top := 0.0
	for _, b := range a.Calibration {
		if x, y := float64(b.Predicted), float64(b.Observed); !math.IsNaN(y) {
			groups.X = append(groups.X, x)
			groups.Y = append(groups.Y, y)
			top = max(top, x, y)
		}
	}
	if len(groups.X) < 2 {
		return nil, nil
	}
	top = math.Ceil(10*top) / 10
	f := figure.Figure{
		X:      "probability that the model gives",
		Y:      "share with the outcome",
		YMax:   top,
		OnPage: true,
		Curves: []figure.Curve{groups, {Name: "as predicted", X: []float64{0, top}, Y: []float64{0, top}, Style: figure.Dashed, Colour: 8}},
	}
	if _, isSurvival := a.Glance["concordance"]; isSurvival {
		f.X, f.Y = "share expected to have the event while followed", "share who had the event"
	}
	return draw(f, "Calibration: probabilities that the model gives, and how many had the outcome.",
		"Calibration: each dot is a group of patients. On the dashed line the model's probabilities are right.")
}

// draw renders a figure. says is its text for screen readers, and how the caption that explains how to read it.
func draw(f figure.Figure, says, how string) (*drawn, error) {
	svg, err := f.SVG()
	if err != nil {
		return nil, err
	}
	return &drawn{template.HTML(svg), says, how}, nil // its texts are escaped
}
