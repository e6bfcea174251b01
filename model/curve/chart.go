package curve

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"consilium/internal/base/words"
)

// The figures are SVG without inline styles, which the hospital's page forbids. All sizes are in the units of their viewBox.
const (
	chartLeft, chartRight = 46.0, 328.0 // of a chart that is 340 wide
	chartTop, chartBottom = 8.0, 178.0

	gridWidth            = 400 // of the attendance grid in a report
	gridLeft, gridMargin = 110.0, 12.0
	gridRow              = 24.0

	maxCharts   = 4
	maxVertices = 600 // of a line
	maxCells    = 80  // rounds that the grid draws one by one
	maxGridRows = 12  // with more hospitals, those that were never missing share a row
)

// chart draws one metric over the rounds.
type chart struct {
	Metric, Says string
	X, Y         []tick
	Bands        []span // rounds without some hospital
	Joint        string // vertices of a polyline
	Pooled       string // likewise, or ""
	Own          []line
	Best         *dot
	Alone        string // height of the line of a hospital alone, or ""
}

type (
	tick struct{ At, Text string }
	line struct{ Class, Name, Points string }
	dot  struct{ X, Y string }
	span struct{ X, Width, Class, Says string }
)

// scale maps an interval of values to one of coordinates.
type scale struct{ low, high, from, to float64 }

func (s scale) at(value float64) float64 { return s.from + (s.to-s.from)*(value-s.low)/(s.high-s.low) }

func coordinate(x float64) string { return strconv.FormatFloat(x, 'f', 1, 64) }

// tickStep returns 1, 2 or 5 times a power of ten, such that a length has at most about five steps.
func tickStep(length float64) float64 {
	unit := math.Pow(10, math.Floor(math.Log10(length/5)))
	for _, factor := range []float64{1, 2, 5} {
		if length/(factor*unit) <= 5.5 {
			return factor * unit
		}
	}
	return 10 * unit
}

// roundTicks labels whole rounds from first on, each at its position plus shift.
func roundTicks(x scale, first int, shift float64) (ticks []tick) {
	step := max(1, int(tickStep(x.high)))
	for round := 0; float64(round) <= x.high; round += step {
		if round >= first {
			ticks = append(ticks, tick{coordinate(x.at(float64(round) + shift)), words.Thousands(round)})
		}
	}
	return ticks
}

// valueAxis returns a scale that covers the values and ends at ticks.
func valueAxis(values []float64) (y scale, ticks []tick) {
	low, high := slices.Min(values), slices.Max(values)
	if pad := max(math.Abs(high), 1e-3) * 0.05; high-low < pad/100 { // a flat curve needs an axis too
		low, high = low-pad, high+pad
	}

	step := tickStep(high - low)
	// The 1e-9 keeps a rounding error from adding a tick beyond a value that lies on one.
	first := math.Floor(low/step + 1e-9)
	last := math.Ceil(high/step - 1e-9)
	y = scale{first * step, last * step, chartBottom, chartTop}
	decimals := max(0, int(-math.Floor(math.Log10(step)+1e-9)))
	for i := first; i <= last; i++ {
		text := strconv.FormatFloat(i*step+0, 'f', decimals, 64) // +0 turns −0 into 0
		if len(text) > 6 {
			text = strconv.FormatFloat(i*step, 'g', 3, 64)
		}
		ticks = append(ticks, tick{coordinate(y.at(i * step)), text})
	}
	return y, ticks
}

// charts returns a chart for each of the first metrics that have been measured twice. The metric that chooses the model is first.
func (r Report) charts() (all []chart) {
	names := slices.Clone(r.Metrics)
	if at := slices.Index(names, r.Rule.Metric); at > 0 {
		names = slices.Insert(slices.Delete(names, at, at+1), 0, r.Rule.Metric)
	}

	for _, name := range names {
		if joint := drawable(r.Points, name); len(joint) > 1 && len(all) < maxCharts {
			all = append(all, r.chart(name, joint))
		}
	}
	return all
}

func measured(points []Point, metric string) []Point {
	return slices.DeleteFunc(slices.Clone(points), func(p Point) bool { _, has := p.Metrics[metric]; return !has })
}

// drawable returns the points at which a metric has a place on an axis.
func drawable(points []Point, metric string) []Point {
	return slices.DeleteFunc(measured(points, metric), func(p Point) bool { return !isDrawable(p.Metrics[metric]) })
}

// isDrawable reports whether a value is a number, and small enough for the length of an axis not to overflow.
func isDrawable(value float64) bool { return math.Abs(value) <= 1e150 }

func (r Report) chart(metric string, joint []Point) chart {
	lines := [][]Point{joint}
	pooled := drawable(r.Pooled, metric)
	var values []float64
	for _, own := range r.Own {
		lines = append(lines, drawable(own.Points, metric))
		if alone, known := own.Alone[metric]; known && isDrawable(alone) {
			values = append(values, alone)
		}
	}
	for _, p := range slices.Concat(append(lines, pooled)...) {
		values = append(values, p.Metrics[metric])
	}

	first, last := joint[0], joint[len(joint)-1]
	c := chart{Metric: metric, Says: fmt.Sprintf("The %s went from %s in round %d to %s in round %d.", metric,
		Format(first.Metrics, metric), first.Round, Format(last.Metrics, metric), last.Round)}
	x := scale{0, float64(r.Round()), chartLeft, chartRight}
	y, ticks := valueAxis(values)
	c.X, c.Y = roundTicks(x, 0, 0), ticks

	for _, a := range r.absences() {
		c.Bands = append(c.Bands, newSpan(x, a.From, a.To, 0, ""))
	}
	c.Joint = polyline(joint, metric, x, y)
	c.Pooled = polyline(pooled, metric, x, y)
	for i, own := range r.Own {
		for _, part := range unbroken(lines[1+i], joint) {
			c.Own = append(c.Own, line{r.ownClass(i), words.Name(own.Hospital), polyline(part, metric, x, y)})
		}
		if alone, known := own.Alone[metric]; known && isDrawable(alone) {
			c.Alone = coordinate(y.at(alone))
		}
	}

	if value, has := At(joint, r.Chosen).Metrics[metric]; has && r.isChosen() {
		c.Best = &dot{coordinate(x.at(float64(r.Chosen))), coordinate(y.at(value))}
	}
	return c
}

// hues is the number of colours that the style sheet has for hospitals.
const hues = 5

// ownClass returns the style of the i-th own curve. Five colours, solid or dashed, tell ten hospitals apart.
func (r Report) ownClass(i int) string {
	switch {
	case len(r.Own) == 1 || len(r.Own) > 2*hues:
		return "here"
	case i < hues:
		return fmt.Sprintf("here hue%d", i)
	}
	return fmt.Sprintf("here hue%d dashed", i-hues)
}

// unbroken splits a hospital's own curve where it lacks a point that the joint curve has, so that no line is drawn through rounds
// in which the hospital was offline.
func unbroken(own, joint []Point) (parts [][]Point) {
	begin := 0
	for i := range own {
		if i+1 < len(own) {
			// The line continues if the joint curve has no point between this one and the next.
			if next := from(joint, own[i].Round+1); len(next) == 0 || next[0].Round >= own[i+1].Round {
				continue
			}
		}
		parts = append(parts, own[begin:i+1])
		begin = i + 1
	}
	return parts
}

// polyline returns the vertices of a curve. Of a long one it keeps the extremes of each stretch, so that spikes stay visible.
func polyline(points []Point, metric string, x, y scale) string {
	compare := func(a, b Point) int { return int(math.Copysign(1, a.Metrics[metric]-b.Metrics[metric])) }
	var vertices []string
	// Each stretch gives two vertices, so this length keeps them within about maxVertices.
	for stretch := range slices.Chunk(points, 1+2*len(points)/maxVertices) {
		a := slices.MinFunc(stretch, compare)
		b := slices.MaxFunc(stretch, compare)
		if b.Round < a.Round {
			a, b = b, a
		}
		for _, p := range []Point{a, b} {
			vertices = append(vertices, coordinate(x.at(float64(p.Round)))+","+coordinate(y.at(p.Metrics[metric])))
		}
	}
	return strings.Join(slices.Compact(vertices), " ")
}

// newSpan covers rounds from to last, less a gap. Round n lies between the models n-1 and n.
func newSpan(x scale, first, last int, gap float64, class string) span {
	left, right := x.at(float64(first-1)), x.at(float64(last))
	return span{X: coordinate(left + gap/2), Width: coordinate(max(right-left-gap, 1)), Class: class}
}

// grid shows who was in which round.
type grid struct {
	Rows         []gridLine
	X            []tick
	Width        int
	Height, Foot string
}

type gridLine struct {
	Name, Y string
	Spans   []span
}

// grid returns nil before the first round has ended.
func (r Report) grid(width int) *grid {
	if r.Round() == 0 {
		return nil
	}

	// A round is at most 40 units wide, and its label stands in its middle, half a round before its end.
	x := scale{0, float64(r.Round()), gridLeft, min(float64(width)-gridMargin, gridLeft+40*float64(r.Round()))}
	g := &grid{X: roundTicks(x, 1, -0.5), Width: width}
	always := 0
	add := func(name string, absences []Absence) {
		if letters := []rune(name); len(letters) > 14 {
			name = string(letters[:13]) + "…"
		}
		g.Rows = append(g.Rows, gridLine{name, coordinate(gridRow * float64(len(g.Rows))), r.spans(x, absences)})
	}

	for _, hospital := range r.Hospitals {
		absences := slices.DeleteFunc(r.absences(), func(a Absence) bool { return a.Hospital != hospital })
		if len(absences) == 0 && len(r.Hospitals) > maxGridRows {
			always++
		} else {
			add(words.Name(hospital), absences)
		}
	}
	if always > 0 {
		add(words.Count(always, "hospital"), nil)
	}

	bottom := gridRow * float64(len(g.Rows))
	g.Foot = coordinate(bottom + 12)
	g.Height = coordinate(bottom + 18)
	return g
}

// spans divides one hospital's rounds into those in which it took part and those in which it did not.
func (r Report) spans(x scale, absences []Absence) (all []span) {
	add := func(first, last int, class, says string) {
		step := last - first + 1
		gap := 0.0
		if r.Round() <= maxCells {
			step = 1
			gap = 2
		}
		for round := first; round <= last; round += step {
			s := newSpan(x, round, round+step-1, gap, class)
			s.Says = says + listRuns([][2]int{{round, round + step - 1}})
			all = append(all, s)
		}
	}

	next := 1
	for _, a := range absences {
		add(next, a.From-1, "in", "In ")
		add(a.From, a.To, "out", "Missing in ")
		next = a.To + 1
	}
	add(next, r.Round(), "in", "In ")
	return all
}
