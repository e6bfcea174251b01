package result

import (
	"math"
	"slices"

	"consilium/model/analysis/internal/num"
)

// Period is a row of one group's life table.
type Period struct {
	Time    float64
	AtRisk  float64   // just before Time
	Exposed float64   // the denominator of the hazard: AtRisk, or its actuarial correction
	Ended   []float64 // the censorings, followed by the events of each cause
	Timing  Timing
}

// point returns a point of a curve. As in R, the confidence interval is symmetric on the log scale.
func (t Period) point(cause int, share, stdError float64) Point {
	factor := math.Exp(num.Z95 * stdError / share)
	return Point{
		Time:     Number(num.Tidy(t.Time)),
		Risk:     Count(t.AtRisk),
		Event:    Count(t.Ended[1+cause]),
		Censor:   Count(t.Ended[0]),
		Estimate: Number(share),
		StdError: Number(stdError),
		ConfLow:  Number(share / factor),
		ConfHigh: Number(min(1, share*factor)),
	}
}

// Events returns the number of events of all causes.
func (t Period) Events() float64 { return num.Sum(t.Ended[1:]) }

// Curves estimates the Kaplan–Meier curve of one group, or with causes the cumulative incidence of each. confType is as in R's survfit.
func Curves(strata string, causes []string, table []Period, confType string) (points []Point) {
	if causes == nil {
		points = kaplanMeier(strata, table)
	} else {
		for c, curve := range incidence(table, len(causes)) {
			for _, p := range curve {
				p.Strata = strata
				p.Cause = causes[c]
				points = append(points, p)
			}
		}
	}

	if confidenceLimits[confType] != nil {
		for i, p := range points {
			if p.StdError != 0 {
				points[i] = p.withLimits(confType)
			}
		}
	}
	if hasTiming(table) {
		for curve := range slices.Chunk(points, len(table)) {
			addAccuracy(curve, table)
		}
	}

	return points
}

// hasTiming reports whether a table has intervals that follow the data.
func hasTiming(table []Period) bool { return len(table) > 0 && table[0].Timing.Step > 0 }

// withLimits returns the point with the confidence interval of its estimate and standard error.
func (p Point) withLimits(confType string) Point {
	limit := confidenceLimits[confType]
	if limit == nil {
		limit = func(p, d float64) float64 { return min(1, p*math.Exp(d/p)) }
	}

	p.ConfLow = p.Estimate
	p.ConfHigh = p.Estimate
	if half := num.Z95 * float64(p.StdError); half != 0 {
		p.ConfLow = Number(limit(float64(p.Estimate), -half))
		p.ConfHigh = Number(limit(float64(p.Estimate), half))
	}
	return p
}

// confidenceLimits move a probability p by a distance d on another scale than the logarithm, by the delta method.
var confidenceLimits = map[string]func(p, d float64) float64{
	"plain":   func(p, d float64) float64 { return max(0, min(1, p+d)) },
	"log-log": func(p, d float64) float64 { return math.Pow(p, math.Exp(d/(p*math.Log(p)))) },
	"logit":   func(p, d float64) float64 { return 1 / (1 + (1-p)/p*math.Exp(-d/(p*(1-p)))) },
	"arcsin": func(p, d float64) float64 {
		sine := math.Sin(max(0, min(math.Pi/2, math.Asin(math.Sqrt(p))+d/(2*math.Sqrt(p*(1-p))))))
		return sine * sine
	},
}

// kaplanMeier returns the product-limit estimate with Greenwood's variance. As in R, the confidence interval is symmetric on the log
// scale.
func kaplanMeier(strata string, table []Period) (curve []Point) {
	share := 1.
	variance := 0. // the variance of its logarithm
	for _, t := range table {
		events := t.Events()
		share *= 1 - events/t.Exposed
		variance += events / (t.Exposed * (t.Exposed - events))
		se := math.Sqrt(variance)

		curve = append(curve, Point{
			Strata:   strata,
			Time:     Number(num.Tidy(t.Time)),
			Risk:     Count(t.AtRisk),
			Event:    Count(events),
			Censor:   Count(t.Ended[0]),
			Estimate: Number(share),
			StdError: Number(share * se),
			ConfLow:  Number(share * math.Exp(-num.Z95*se)),
			ConfHigh: Number(min(1, share*math.Exp(num.Z95*se))),
		})
	}

	return curve
}

// With competing risks a curve is the cumulative incidence of one cause (Aalen, Johansen 1978, Scandinavian Journal of Statistics 5,
// 141). As in R, its standard error comes from the infinitesimal jackknife.

// incidence returns a curve for each cause. Its variance is the sum over patients of their squared influence: the derivative of the
// curve by the patient's weight. All patients still at risk have the same influence. A patient who has left changes overall survival
// by a fixed proportion b from then on, and so the curve by a + b·share. Three sums of a and b therefore suffice for all who have
// left.
func incidence(table []Period, causes int) (curves [][]Point) {
	curves = make([][]Point, causes)
	// event-free survival, and the influence on it of a patient at risk
	surviving := 1.
	moved := 0.
	// each incidence, and the influence on it of a patient at risk
	share := make([]float64, causes)
	there := make([]float64, causes)
	gone := make([][3]float64, causes) // sums of a², 2ab and b² over the patients who have left

	for _, t := range table {
		// one is the probability mass that a single event moves from survival to its cause.
		hazard := num.Sum(t.Ended[1:]) / t.Exposed
		one := surviving / t.Exposed
		for c := range causes {
			own := t.Ended[1+c] / t.Exposed
			share[c] += surviving * own
			there[c] += (moved - one) * own
		}

		surviving *= 1 - hazard
		moved = moved*(1-hazard) + one*hazard
		left := t.AtRisk
		for ending, patients := range t.Ended {
			left -= patients
			b := moved
			if ending > 0 {
				b -= one
			}
			b /= surviving
			if surviving <= 0 {
				b = 0
			}

			for c := range causes {
				a := there[c] - b*share[c]
				if ending == 1+c {
					a += one
				}
				gone[c] = [3]float64{gone[c][0] + patients*a*a, gone[c][1] + 2*patients*a*b, gone[c][2] + patients*b*b}
			}
		}

		for c, g := range gone {
			square := g[0] + g[1]*share[c] + g[2]*share[c]*share[c] + left*there[c]*there[c]
			curves[c] = append(curves[c], t.point(c, share[c], math.Sqrt(max(0, square))))
		}
	}

	return curves
}

// MedianOf returns the median survival time of one curve. With intervals, the curve is interpolated between its points.
func MedianOf(strata string, curve []Point, intervals bool) Median {
	if len(curve) > 0 && curve[0].Accuracy.Step > 0 {
		return interpolatedMedian(strata, curve)
	}

	when := func(height func(Point) Number) Number { return timeAtHalf(curve, intervals, height) }
	return Median{
		Strata:   strata,
		Estimate: when(func(p Point) Number { return p.Estimate }),
		ConfLow:  when(func(p Point) Number { return p.ConfLow }),
		ConfHigh: when(func(p Point) Number { return p.ConfHigh }),
	}
}

// rounding is the difference up to which two heights of a curve are equal.
const rounding = 1e-8

// timeAtHalf returns the time at which a curve falls to ½. If it stays at exactly ½ for a while, that is the middle of that stretch, as in
// R. With intervals the curve is linear between its points.
func timeAtHalf(curve []Point, intervals bool, height func(Point) Number) Number {
	before := Number(1)
	at := Number(0)
	for i, p := range curve {
		h := height(p)
		switch {
		case math.IsNaN(float64(h)): // without patients at risk there is no interval
			continue
		case h > 0.5+rounding:
			before = h
			at = p.Time
			continue
		case intervals && h < before:
			return at + (p.Time-at)*(before-0.5)/(before-h)
		case h >= 0.5-rounding:
			for _, later := range curve[i:] {
				if height(later) < 0.5-rounding {
					return (p.Time + later.Time) / 2
				}
			}
			return (p.Time + curve[len(curve)-1].Time) / 2
		}

		return p.Time
	}

	return undefined
}
