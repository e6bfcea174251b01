package sweep

import (
	"fmt"
	"html"
	"html/template"
	"math"
	"slices"
	"strings"
	"time"

	"consilium/internal/base/figure"
	"consilium/internal/base/words"
	"consilium/testnet/availability"
)

const rateAxis = "share of the time that a hospital is away (%)"

func isBlank(f figure.Figure) bool {
	return !slices.ContainsFunc(f.Curves, func(c figure.Curve) bool {
		return slices.ContainsFunc(c.Y, func(y float64) bool { return !math.IsNaN(y) })
	})
}

// rates returns the horizontal axis: the rates in ascending order, and their places in percent. A single rate is drawn as a short
// segment, since a band needs two points.
func (r *Report) rates() (rates, x, ticks []float64) {
	rates = slices.Sorted(slices.Values(r.sweptRates()))
	for _, away := range rates {
		x = append(x, math.Round(away*1e6)/1e4)
	}
	if len(rates) == 1 {
		return []float64{rates[0], rates[0]}, []float64{x[0] - 0.5, x[0] + 0.5}, x
	}
	return rates, x, x
}

// at returns the runs of a rate. The report must have a single variant.
func (r *Report) at(away float64) group {
	return group{away: away, runs: slices.DeleteFunc(slices.Clone(r.runs), func(run *Run) bool { return run.Away != away })}
}

// bandCurve returns the mean of some samples, with a band of one standard deviation.
func bandCurve(name string, x []float64, sampleAt func(i int) sample) figure.Curve {
	c := figure.Curve{Name: name, X: x}
	for i := range x {
		s := sampleAt(i)
		c.Y = append(c.Y, s.mean())
		c.Low = append(c.Low, s.mean()-s.sd())
		c.High = append(c.High, s.mean()+s.sd())
	}
	return c
}

func (r *Report) qualityFigure(metric string) figure.Figure {
	rates, x, ticks := r.rates()
	f := figure.Figure{Title: words.Capital(metric) + " against absence", X: rateAxis, Y: metric, XTicks: ticks}
	f.Curves = r.lineEach(func(variant *Report) figure.Curve {
		return bandCurve("federated", x, func(i int) sample { return variant.at(rates[i]).sample(overall(metric)) })
	})
	if !r.compares() {
		worst := bandCurve("its worst hospital", x, func(i int) sample { return r.at(rates[i]).sample(worstHospital(metric)) })
		f.Curves = append(f.Curves, worst)
	}
	return f
}

// black is a figure.Curve.Colour.
const black = 7

// baselineLevels returns, by seed, the levels that are reached without a federation. The hospitals of each seed are reduced to the best and
// the median one, since a split gives the same name to other patients in every seed.
func (r *Report) baselineLevels(metric string) (pooled, bestAlone, medianAlone sample) {
	rule := ruleOf(metric)
	for _, b := range r.baselines {
		pooled = pooled.with(b.Pooled.value(metric))

		var alone sample
		for _, metrics := range b.Alone {
			alone = alone.with(metrics.value(metric))
		}
		if len(alone) == 0 {
			continue
		}
		best := slices.Max(alone)
		if rule.Least {
			best = slices.Min(alone)
		}
		bestAlone = bestAlone.with(best)
		medianAlone = medianAlone.with(alone.quantile(0.5))
	}
	return pooled, bestAlone, medianAlone
}

// withBaselines adds those levels to a figure of quality.
func (r *Report) withBaselines(f figure.Figure, metric string) figure.Figure {
	_, x, _ := r.rates()
	pooled, bestAlone, medianAlone := r.baselineLevels(metric)

	colour := 0 // that of its place
	if r.compares() {
		colour = black // which sets the baselines apart from the variants, whose lines have the same styles
	}
	level := func(name string, s sample, style figure.Style) {
		if len(s) > 0 {
			y := slices.Repeat([]float64{s.mean()}, len(x))
			f.Curves = append(f.Curves, figure.Curve{Name: name, X: x, Y: y, Style: style, Colour: colour})
		}
	}
	level("pooled training", pooled, figure.Dashed)
	level("best one alone", bestAlone, figure.DashDotted)
	level("median one alone", medianAlone, figure.Dotted)
	return f
}

func (r *Report) durationFigure() figure.Figure {
	rates, x, ticks := r.rates()
	all := group{runs: r.runs}.sample(seconds)
	if len(all) == 0 {
		return figure.Figure{}
	}

	scale, unit := unitOf(all.quantile(0.5))
	lines := r.lineEach(func(variant *Report) figure.Curve {
		c := figure.Curve{Name: "median", X: x}
		for _, away := range rates {
			durations := variant.at(away).sample(seconds)
			if len(durations) == 0 {
				durations = sample{math.NaN()}
			}
			c.Y = append(c.Y, durations.quantile(0.5)/scale)
			c.Low = append(c.Low, slices.Min(durations)/scale)
			c.High = append(c.High, slices.Max(durations)/scale)
		}
		return c
	})
	return figure.Figure{
		Title:  "Duration against absence",
		X:      rateAxis,
		Y:      "median duration (" + unit + ")",
		XTicks: ticks,
		LogY:   slices.Max(all) > 20*slices.Min(all),
		Curves: lines,
	}
}

// distributionFigure draws the empirical distribution function of durations.
func (r *Report) distributionFigure() figure.Figure {
	f := figure.Figure{Title: "How long the study takes", Y: "runs that have finished (%)"}
	all := group{runs: r.runs}.sample(seconds)
	if len(all) == 0 {
		return f
	}

	scale, unit := unitOf(slices.Max(all))
	f.X = "time since the start (" + unit + ")"
	f.Curves = r.lineEach(func(variant *Report) figure.Curve {
		durations := group{runs: variant.runs}.sample(seconds)
		c := figure.Curve{Name: "finished", X: []float64{0}, Y: []float64{0}}
		for i, duration := range slices.Sorted(slices.Values(durations)) {
			c.X = append(c.X, duration/scale, duration/scale)
			c.Y = append(c.Y, 100*float64(i)/float64(len(durations)), 100*float64(i+1)/float64(len(durations)))
		}
		return c
	})
	return f
}

// Dimensions of the timelines, in pixels.
const (
	timelineWidth = 480
	labelWidth    = 100
	trackWidth    = timelineWidth - labelWidth - 10
	titleHeight   = 30
	axisHeight    = 20
	rowHeight     = 14
	maxRowsHeight = 280 // of one run; rows become thinner and lose their names beyond it
)

// timelines draws who was away when, for the first run of each rate and variant.
func (r *Report) timelines() template.HTML {
	var b strings.Builder
	y := 0.0
	for _, g := range r.groups() {
		run := g.runs[0]
		if g.away == 0 && len(r.sweptRates()) > 1 && run.hasNoAbsence() {
			continue
		}

		title := g.choice.qualify(percent(g.away) + " away")
		fmt.Fprintf(&b, `<text x="%d" y="%.1f" font-weight="bold">%s, seed %d</text>`, labelWidth, y+titleHeight-8, title, run.Seed)
		fmt.Fprintf(&b, `<text x="%d" y="%.1f" text-anchor="end">%s</text>`, labelWidth+trackWidth, y+titleHeight-8, words.Duration(seconds(run)))
		y += titleHeight

		height := min(rowHeight, maxRowsHeight/float64(len(run.Hospitals)))
		for _, h := range run.Hospitals {
			name := h.Name
			if height < rowHeight {
				name = ""
			}
			drawTrack(&b, name, y, height, h.Absences, run.Duration, "#475569")
			y += height
		}
		drawTrack(&b, "paused", y, rowHeight, run.Pauses, run.Duration, "#c0392b")
		y += rowHeight
		drawTimeAxis(&b, y, run.Duration)
		y += axisHeight
	}

	return template.HTML(fmt.Sprintf(`<svg xmlns="http://www.w3.org/2000/svg" width="%[1]d" height="%[2]d" viewBox="0 0 %[1]d %[2]d" `+
		`font-family="Liberation Sans,Arial,sans-serif" font-size="12"><rect width="100%%" height="100%%" fill="white"/>%[3]s</svg>`,
		timelineWidth, int(y)+10, b.String()))
}

// drawTimeAxis draws the axis below the rows of a run, with at most ten labels at round numbers.
func drawTimeAxis(b *strings.Builder, y float64, end time.Duration) {
	scale, unit := unitOf(end.Seconds())
	length := max(end, time.Millisecond).Seconds() / scale
	step := math.Pow(10, math.Floor(math.Log10(length)))
	if length < 2*step {
		step /= 5
	} else if length < 5*step {
		step /= 2
	}

	fmt.Fprintf(b, `<text x="%d" y="%.1f" text-anchor="end">time (%s)</text>`, labelWidth-12, y+axisHeight-4, unit)
	fmt.Fprintf(b, `<path d="M%d %.1fh%d" stroke="black"/>`, labelWidth, y, trackWidth)
	for i := range int(length/step) + 1 {
		at := float64(i) * step
		x := labelWidth + trackWidth*at/length
		fmt.Fprintf(b, `<path d="M%.1f %.1fv4" stroke="black"/>`, x, y)
		fmt.Fprintf(b, `<text x="%.1f" y="%.1f" text-anchor="middle">%.6g</text>`, x, y+axisHeight-4, at)
	}
}

func (r *Run) hasNoAbsence() bool {
	return !slices.ContainsFunc(r.Hospitals, func(h Attendance) bool { return len(h.Absences) > 0 })
}

// drawTrack draws one row. Each column of pixels is as dark as the intervals cover it, so the drawing stays small and true however
// many there are.
func drawTrack(b *strings.Builder, name string, y, height float64, intervals []availability.Interval, end time.Duration, colour string) {
	fmt.Fprintf(b, `<text x="%d" y="%.1f" text-anchor="end">%s</text>`, labelWidth-6, y+height-3, html.EscapeString(name))
	fmt.Fprintf(b, `<rect x="%d" y="%.1f" width="%d" height="%.1f" fill="#eef1f4"/>`, labelWidth, y, trackWidth, 0.85*height)

	var cover [trackWidth]float64
	for _, interval := range intervals {
		from := trackWidth * float64(interval.From) / float64(end)
		to := trackWidth * float64(interval.To) / float64(end)
		for x := int(from); x < trackWidth && float64(x) < to; x++ {
			cover[x] += min(to, float64(x+1)) - max(from, float64(x))
		}
	}

	shade := func(x int) float64 { return math.Round(4*cover[x]) / 4 }
	for from, to := 0, 0; from < trackWidth; from = to {
		for to < trackWidth && shade(to) == shade(from) {
			to++
		}
		if shade(from) > 0 {
			fmt.Fprintf(b, `<rect x="%d" y="%.1f" width="%d" height="%.1f" fill="%s" opacity="%g"/>`, labelWidth+from, y, to-from, 0.85*height,
				colour, shade(from))
		}
	}
}
