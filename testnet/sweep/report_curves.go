package sweep

import (
	"slices"
	"sort"

	"consilium/internal/base/figure"
	"consilium/internal/base/words"
)

// maxCurvePoints limits the points of a drawn curve.
const maxCurvePoints = 200

// learningCurve holds a metric of a run's models, by ascending round or time.
type learningCurve struct{ x, y []float64 }

// at returns the metric of the latest model at x, or of the first model if there is none yet.
func (c learningCurve) at(x float64) float64 {
	after := sort.Search(len(c.x), func(i int) bool { return c.x[i] > x })
	return c.y[max(after-1, 0)]
}

// learningCurves returns the curves of the finished runs, with each round placed at position(round).
func (g group) learningCurves(metric string, position func(Round) float64) (curves []learningCurve) {
	for _, run := range g.runs {
		var c learningCurve
		for _, round := range run.Rounds {
			if value, scored := round.Metrics[metric]; scored {
				c.x = append(c.x, position(round))
				c.y = append(c.y, value)
			}
		}
		if run.Finished && c.x != nil {
			curves = append(curves, c)
		}
	}
	return curves
}

// meanCurve returns the mean of the curves with a band of one standard deviation. Every point covers all runs, or the mean would jump
// as they begin and end.
func meanCurve(name string, curves []learningCurve) figure.Curve {
	var x []float64
	for _, c := range curves {
		x = append(x, c.x...)
	}
	slices.Sort(x)
	x = slices.Compact(x)

	if len(x) > maxCurvePoints {
		first, last := x[0], x[len(x)-1]
		x = x[:maxCurvePoints]
		for i := range x {
			x[i] = first + (last-first)*float64(i)/(maxCurvePoints-1)
		}
	}

	return bandCurve(name, x, func(i int) (s sample) {
		for _, c := range curves {
			s = s.with(c.at(x[i]))
		}
		return s
	})
}

// learningFigures returns one figure with a curve for each rate or, if the sweep has several variants, a panel for each rate with a
// curve for each variant.
func (r *Report) learningFigures(metric, against, axis string, position func(Round) float64) (panels []figure.Figure) {
	f := figure.Figure{Title: words.Capital(metric) + " against " + against, X: axis, Y: metric}
	if !r.compares() {
		for _, g := range r.groups() {
			if curves := g.learningCurves(metric, position); curves != nil {
				f.Curves = append(f.Curves, meanCurve(percent(g.away)+" away", curves))
			}
		}
		return []figure.Figure{f}
	}

	for _, away := range r.sweptRates() {
		panel := f
		panel.Title = percent(away) + " away"
		panel.Curves = r.lineEach(func(variant *Report) figure.Curve {
			return meanCurve("", variant.at(away).learningCurves(metric, position))
		})
		if !isBlank(panel) {
			panels = append(panels, panel)
		}
	}
	return withCommonScale(panels)
}

// withCommonScale gives panels the same vertical range, so that they can be compared.
func withCommonScale(panels []figure.Figure) []figure.Figure {
	var values sample
	for _, panel := range panels {
		for _, c := range panel.Curves {
			values = append(values, c.Y...)
		}
	}
	for i := range panels {
		panels[i].YMin = slices.Min(values)
		panels[i].YMax = slices.Max(values)
	}
	return panels
}

func (r *Report) roundsFigures(metric string) []figure.Figure {
	return r.learningFigures(metric, "round", "round of training", func(round Round) float64 { return float64(round.Trains) })
}

func (r *Report) timeFigures(metric string) []figure.Figure {
	scale, unit := unitOf(slices.Max(group{runs: r.runs}.sample(seconds).with(0)))
	return r.learningFigures(metric, "time", "time since the start ("+unit+")", func(round Round) float64 { return round.End.Seconds() / scale })
}
