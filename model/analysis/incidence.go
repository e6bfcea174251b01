package analysis

import "math"

// Where observation can end by several causes, a curve shows the share of patients who have had one of them: the cumulative
// incidence (Aalen, Johansen 1978, Scandinavian Journal of Statistics 5, 141). Its error is the infinitesimal jackknife's, as
// R's: by how much each patient moves it.

// incidence returns a curve for each cause.
func incidence(table []period, causes int) (curves [][]Point) {
	curves = make([][]Point, causes)
	surviving, moved := 1., 0. // without any event, and how much a patient who is still there moves that
	share, there := make([]float64, causes), make([]float64, causes)
	gone := make([][3]float64, causes) // who has left moves it by a + b·share from then on: sums of a², 2ab and b²
	for _, t := range table {
		hazard, one := sumOf(t.ended[1:])/t.exposed, surviving/t.exposed
		for c := range causes {
			own := t.ended[1+c] / t.exposed
			share[c] += surviving * own
			there[c] += (moved - one) * own
		}
		surviving, moved = surviving*(1-hazard), moved*(1-hazard)+one*hazard
		left := t.atRisk
		for ending, patients := range t.ended {
			left -= patients
			b := moved
			if ending > 0 {
				b -= one
			}
			if b /= surviving; surviving <= 0 {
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

// point returns a point of a curve. The 95 % interval is symmetric on the scale of logarithms, as R's.
func (t period) point(cause int, share, stdError float64) Point {
	factor := math.Exp(z95 * stdError / share)
	return Point{
		Time:     Number(tidy(t.time)),
		Risk:     Count(t.atRisk),
		Event:    Count(t.ended[1+cause]),
		Censor:   Count(t.ended[0]),
		Estimate: Number(share),
		StdError: Number(stdError),
		ConfLow:  Number(share / factor),
		ConfHigh: Number(min(1, share*factor)),
	}
}
