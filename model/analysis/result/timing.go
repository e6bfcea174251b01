package result

import (
	"math"
	"slices"

	"consilium/model/analysis/internal/num"
)

// A study knows how many patients had the event or were censored in an interval, but not their order or times. So its curves differ
// from Kaplan and Meier's on the exact times. Each value has bounds that hold for every order, and an error that is likely if the
// order is random. An answer states the bounds where the likely error exceeds half a standard error.

const (
	tolerance   = 0.5 // in standard errors
	likelyError = 4   // in standard deviations under a random order
)

// Bounds are the least and the greatest value that the exact times can give. They are zero where the estimate is accurate to half a
// standard error. The upper bound of a median is undefined if the curve may never reach one half.
type Bounds [2]Number

// accuracy is what a point of a study's curve keeps of its interval, and how far it can be from the exact curve.
type accuracy struct {
	Timing
	Times     float64 // of the grid in the interval
	Exposed   float64
	Low, High float64
	Variance  float64 // of the estimate around the exact curve
	Bias      float64 // the largest effect of censorings that readers do not see, and of events that may be later

	CauseVariance float64 // of the mean position of one cause's events around that of all events

	IsProtected bool    // the point is one for readers
	TailExits   float64 // the exits in an interval of a [tail], whose events are hidden; else 0
}

// isReleased reports whether the point is of a study that release 0.4.0 stored, whose figures have to stay those in its files.
func (c accuracy) isReleased() bool { return c.Reach == 0 && !c.IsProtected }

// timeAt returns the first time of the grid at or after a position in the interval.
func (c accuracy) timeAt(position float64) Number {
	return Number(num.Tidy(c.From + c.Step*max(1, math.Ceil(position*c.Times-1e-6))))
}

// stepSlack is the share of a step that allows for the rounding of decimals.
const stepSlack = 1e-4

// stepsTo returns the distance from the start of the interval to a time, in steps of the grid.
func (c accuracy) stepsTo(time Number) float64 { return (float64(time)*(1+1e-9) - c.From) / c.Step }

// timesBefore returns how many of the interval's times on the grid are before a time in it.
func (c accuracy) timesBefore(time Number) float64 {
	return max(0, min(c.Times-1, math.Ceil(c.stepsTo(time)-stepSlack)-1))
}

// origin returns the point that a curve has before its first.
func origin(cause string) Point {
	if cause != "" {
		return Point{}
	}
	return Point{Estimate: 1, ConfLow: 1, ConfHigh: 1, Accuracy: accuracy{Low: 1, High: 1}}
}

// addAccuracy completes the points of one curve of a table. A curve is highest if events come before censorings, and lowest if they
// come after. The number censored before the average event has the variance of Wilcoxon's statistic.
func addAccuracy(curve []Point, table []Period) {
	before := origin(curve[0].Cause)
	leastFree := 1. // of any event
	mostFree := 1.
	for i, t := range table {
		// fewest is the least number at risk of an event, if all early censorings come first. late events may lie after the interval.
		p := &curve[i]
		early := t.Timing.Early
		events := float64(p.Event)
		change := math.Abs(float64(p.Estimate - before.Estimate))
		fewest := max(t.AtRisk-early, t.Events(), 1)
		late := min(events, t.Timing.Late)

		// The bounds of an incidence curve grow by the event-free share times the hazard. Those of a survival curve are the event-free
		// shares themselves, and its earlier errors shrink with the curve.
		c := before.Accuracy
		c.Timing = t.Timing
		c.Exposed = t.Exposed
		c.Times = math.Round((t.Time - t.Timing.From) / t.Timing.Step)
		c.Low += leastFree * (events - late) / t.AtRisk
		c.High = min(1, c.High+mostFree*events/fewest)
		leastFree *= 1 - t.Events()/fewest
		mostFree *= 1 - max(0, t.Events()-t.Timing.Late)/t.AtRisk
		if p.Cause == "" {
			c.Low, c.High = leastFree, mostFree
			c.Variance *= math.Pow(1-events/t.Exposed, 2)
			c.Bias *= 1 - events/t.Exposed
		}

		c.CauseVariance = 0
		if events > 0 {
			// censored is the variance of the number censored before the average event. Each such patient moves the estimate by
			// change/Exposed.
			c.CauseVariance = (1 - events/t.Events()) / (12 * events)
			censored := early * (early + events + 1) / (12 * events)
			if t.Timing.Uneven {
				// Heaped exits have no random order. With a standard deviation of early/4, the likely error covers all early censorings.
				censored = max(censored, early*early/16)
			}
			c.Variance += censored * math.Pow(change/t.Exposed, 2)
			c.Bias += change * late / events
			if t.Ended[0] == 0 {
				// The row shows no censorings although early are possible: they were deferred to a later row for readers.
				c.Bias += change * early / fewest
			}
		}

		p.Accuracy = c
		p.Start = c.timeAt(0)
		p.Bounds, before = between(before, *p, 1).bounds(), *p
	}
}

// value is a study's curve at one position of an interval.
type value struct {
	estimate, stdError float64
	low, high          float64
	likely             float64 // the likely error
}

// between interpolates from one point to the next. The share of events up to a position varies as a Brownian bridge whose integral
// is known up to the error of the mean position.
func between(before, next Point, position float64) value {
	from, to := before.Accuracy, next.Accuracy
	share := to.Share(position)
	change := float64(next.Estimate - before.Estimate)
	mix := func(a, b float64) float64 { return a + share*(b-a) }

	v := value{estimate: float64(before.Estimate) + share*change, low: min(from.Low, to.Low), high: max(from.High, to.High)}
	v.stdError = float64(before.StdError)
	if !math.IsNaN(float64(next.StdError)) { // a curve that has reached 0 has none
		v.stdError = math.Sqrt(mix(math.Pow(v.stdError, 2), math.Pow(float64(next.StdError), 2)))
	}

	variance := mix(from.Variance, to.Variance)
	q := position * (1 - position)
	switch {
	case position == 0:
		v.low, v.high = from.Low, from.High
	case position == 1:
		v.low, v.high = to.Low, to.High
	case to.Uneven:
		v.likely = math.Abs(change) * max(share, 1-share)
	case next.Event > 0:
		// A Brownian bridge has the variance q, and q − 3q² once its integral is known. An error in that integral, the mean position,
		// moves it by 6q times as much.
		variance += change * change * ((q-3*q*q)/float64(next.Event) + math.Pow(6*q*to.MeanError, 2) + 36*q*q*to.CauseVariance)
		if to.IsProtected { // one event more, since a few events are further from their mean than a normal variable is
			v.likely = math.Abs(change) / float64(next.Event)
		}
	}

	if to.TailExits > 0 && (position > 0 || from.TailExits > 0) {
		// In a tail the events are hidden, so the error is as large as the bounds allow.
		v.likely = math.Inf(1)
	}
	v.likely = min(v.likely+mix(from.Bias, to.Bias)+likelyError*math.Sqrt(variance), max(v.estimate-v.low, v.high-v.estimate))
	return v
}

// bounds returns the bounds if the likely error exceeds the tolerance, and otherwise zero.
func (v value) bounds() Bounds {
	if v.likely <= tolerance*v.stdError+rounding {
		return Bounds{}
	}
	return Bounds{Number(v.low), Number(v.high)}
}

// interpolate evaluates a study's curve in the interval that ends at next, in which so many patients exit. Inside the interval the
// standard error is the largest that the curve can have there. Where there are bounds, the confidence interval covers them.
func interpolate(before, next Point, exits Count, time Number, confType string) Estimate {
	c := next.Accuracy
	position := max(0, min(1, math.Floor(c.stepsTo(time)+stepSlack)/c.Times))
	if time == next.Time {
		position = 1
	}

	v := between(before, next, position)
	p := next
	switch {
	case position == 0, position < 1 && time == 0: // events at time 0 are possible, as the bounds say, but rare
		p = before
	case position < 1:
		p = Point{Estimate: Number(v.estimate), StdError: largestError(before, next)}.withLimits(confType)
	}

	e := Estimate{Strata: next.Strata, Cause: next.Cause, Time: time, Risk: next.Risk, RiskLow: next.Risk, RiskHigh: next.Risk,
		Estimate: p.Estimate, StdError: p.StdError, ConfLow: p.ConfLow, ConfHigh: p.ConfHigh, Bounds: v.bounds()}
	if e.Bounds != (Bounds{}) {
		e.ConfLow = min(e.ConfLow, e.Bounds[0])
		e.ConfHigh = max(e.ConfHigh, e.Bounds[1])

		// The unknown order of the exits is an error of its own, beside that of sampling. Late events also weigh more than early ones
		// in the exact variance, so the intervals' standard error alone can be a sixth too small.
		combine := math.Hypot
		if c.isReleased() {
			combine = math.Max
		}
		e.StdError = Number(combine(float64(e.StdError), (v.high-v.low)/(2*num.Z95)))
	}

	// The exits that are not known to be at the interval's end are spread evenly over its times, of which gone have passed.
	if gone := c.timesBefore(time); gone > 0 {
		earlier := max(0, float64(exits)-c.Last)
		e.Risk, e.RiskLow = e.Risk-Count(math.Round(earlier*gone/c.Times)), e.Risk-Count(earlier)
	}
	return e
}

// largestError returns the largest standard error of a curve between two points. Greenwood's variance is a parabola in the survival,
// whose vertex can lie between them.
func largestError(before, next Point) Number {
	largest := before.StdError
	if next.StdError > largest {
		largest = next.StdError
	}

	// As the curve falls to s, the variance is s·from/exposed − s²·curvature.
	from := float64(before.Estimate)
	exposed := next.Accuracy.Exposed
	curvature := 1/exposed - math.Pow(float64(before.StdError)/from, 2)
	if vertex := from / (2 * exposed * curvature); next.Cause == "" && vertex < from && vertex > float64(next.Estimate) {
		largest = max(largest, Number(vertex*math.Sqrt(curvature)))
	}

	return largest
}

// crossing returns when a study's curve, or one of its confidence limits, falls to a level, with the index of that interval's point.
// As in R, a curve that stays at the level crosses it in the middle of that time.
func crossing(curve []Point, level float64, height func(Point) Number) (Number, int) {
	before := 1.
	for i, p := range curve {
		h := float64(height(p))
		if !(h <= level+rounding) {
			if !math.IsNaN(h) {
				before = h
			}
			continue
		}

		time := p.Accuracy.timeAt(p.Accuracy.Position(max(0, min(1, (before-level)/(before-h)))))
		if h < level-rounding {
			return time, i
		}
		if next := slices.IndexFunc(curve[i+1:], func(p Point) bool { return p.Event != 0 }); next >= 0 {
			later := curve[i+1+next]
			// The curve stays level until the next event. The first of n events in an interval is expected at the position 1/(n+1).
			return (time + later.Accuracy.timeAt(1/float64(max(1, later.Event)+1))) / 2, i
		}
		return (time + curve[len(curve)-1].Time) / 2, i
	}

	return undefined, -1
}

// interpolatedMedian returns the median of a study's curve. Its standard error is taken from its confidence interval.
func interpolatedMedian(strata string, curve []Point) Median {
	estimate := func(p Point) Number { return p.Estimate }
	m := Median{Strata: strata}
	at := 0
	m.Estimate, at = crossing(curve, 0.5, estimate)
	m.ConfLow, _ = crossing(curve, 0.5, func(p Point) Number { return p.ConfLow })
	m.ConfHigh, _ = crossing(curve, 0.5, func(p Point) Number { return p.ConfHigh })

	// The exact median lies between the times at which the lower and the upper bound of the curve reach ½.
	first := slices.IndexFunc(curve, func(p Point) bool { return p.Accuracy.Low <= 0.5+rounding })
	if first < 0 {
		return m
	}
	bounds := Bounds{curve[first].Start, undefined}
	if last := slices.IndexFunc(curve, func(p Point) bool { return p.Accuracy.High < 0.5-rounding }); last >= 0 {
		bounds[1] = curve[last].Time
	}

	// allowed is the half-width of the confidence interval, or its lower half if the upper limit is undefined (NaN).
	allowed := (m.ConfHigh - m.ConfLow) / 2
	if math.IsNaN(float64(allowed)) {
		allowed = m.Estimate - m.ConfLow
	}
	isNear := func(time Number) bool {
		return math.Abs(float64(time-m.Estimate)) <= tolerance*float64(allowed)/num.Z95
	}

	// No bounds are needed if moving the curve by its likely error keeps the median within the tolerance, or if the curve stays above
	// ½ despite that error.
	if at >= 0 {
		before := origin("")
		c := curve[at].Accuracy
		if at > 0 {
			before = curve[at-1]
		}

		likely := between(before, curve[at], 0.5).likely
		if c.Times == 1 {
			likely = between(before, curve[at], 1).likely
		}
		earliest, _ := crossing(curve, 0.5+likely, estimate)
		latest, _ := crossing(curve, 0.5-likely, estimate)
		isStable := !c.Uneven
		if c.Times == 1 {
			// Where times are heavily tied, a step that stops just short of ½ moves the median to the next step, however far that is.
			isStable = c.High < 0.5-rounding || c.isReleased()
		}
		if isNear(earliest) && isNear(latest) && isStable || isNear(bounds[0]) && isNear(bounds[1]) {
			return m
		}
	} else if end := curve[len(curve)-1]; float64(end.Estimate)-between(end, end, 1).likely > 0.5 {
		return m
	}

	m.Bounds = bounds
	m.ConfLow = min(m.ConfLow, bounds[0])
	m.ConfHigh = max(m.ConfHigh, bounds[1])
	return m
}
