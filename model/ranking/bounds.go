package ranking

import "math"

// The counts leave the order within a group open, but its moments limit the share of concordant pairs: to about 0.2 to 0.8 where both
// outcomes have the same scores, and to nearly 1 where the model separates them. That matters most for a good model, which leaves one
// large group because no group may hold one outcome alone.

// boundsWithin returns the least and the greatest share of concordant pairs that the moments of a group allow.
func boundsWithin(lot []float64) (least, most float64) { return boundsMixed(lot, 1./(1<<10)) }

// boundsMixed is boundsWithin after the difference between the scores of a pair has been mixed with this share of a uniform one. That
// keeps its moments those of a distribution although the sums were rounded, and its bounds well-conditioned where the scores have few
// values.
func boundsMixed(lot []float64, mixed float64) (least, most float64) {
	with, without := outcomesOf(lot)
	if with*without == 0 || isTied(lot) {
		return 0.5, 0.5
	}

	uniform := [...]float64{1, 0, 4. / 3, 0, 16. / 5} // on [−2, 2]
	d := differenceMoments(powerMoments(lot[lotWith:lotWithout], with), powerMoments(lot[lotWithout:LotLength], without))
	for k := range d {
		d[k] += float64(mixed * (uniform[k] - d[k]))
	}

	above, below := leastShares(d)
	if !(above+below <= 1) { // no distribution has these moments, so the sums are too coarse
		return 0, 1
	}
	return max(0, above-mixed) / (1 - mixed), min(1, (1-below)/(1-mixed))
}

// concordanceWithin estimates the share of concordant pairs in one group. Polynomial densities cannot follow two narrow peaks, and
// would put a perfect ranking at about 0.9. Where the bounds rule out that smooth estimate, their middle replaces it.
func concordanceWithin(lot []float64) float64 {
	smooth := smoothConcordance(lot)
	if lot[lotReleased] > 0 { // a stored study keeps its figure
		return smooth
	}

	// The safety margin of the printed bounds would cost a perfect ranking a hundredth. An estimate can do with a smaller one.
	least, most := boundsWithin(lot)
	if low, high := boundsMixed(lot, 1./(1<<16)); least <= low && low <= high && high <= most {
		least, most = low, high
	}
	if smooth < least || smooth > most {
		return (least + most) / 2
	}
	return smooth
}

// plausibleConcordance returns the range of the AUC that the estimates within the groups leave open. The bounds hold for any scores,
// and for smooth ones are many times wider than the estimate's error.
func plausibleConcordance(lots []float64) (low, high float64) {
	_, low, _ = concordance(lots, func(lot []float64) float64 {
		least, _ := boundsWithin(lot)
		return max(least, concordanceWithin(lot)-truncationError(lot))
	})
	_, high, _ = concordance(lots, func(lot []float64) float64 {
		_, most := boundsWithin(lot)
		return min(most, concordanceWithin(lot)+truncationError(lot))
	})
	return low, high
}

// truncationError estimates how far concordanceWithin can be off. The terms that the series of smoothConcordance omits are products of
// both outcomes' higher moments, which are judged by the last two that are known.
func truncationError(lot []float64) float64 {
	// With a factor of 2 the interval missed the pooled AUC of very skewed scores in a tenth of the simulations, and with 4 in none.
	const safetyFactor = 4

	with, without := outcomesOf(lot)
	if with*without == 0 || concordanceWithin(lot) != smoothConcordance(lot) { // the bounds have ruled out the series
		return 1
	}

	lastTwo := func(end int) float64 { return math.Hypot(lot[end-2], lot[end-1]) }
	return safetyFactor * lastTwo(lotWithout) / with * lastTwo(LotLength) / without
}

// powerMoments turns the sums of P₁(u) to P₄(u) over n patients into the means of u⁰ to u⁴.
func powerMoments(sums []float64, n float64) [moments + 1]float64 {
	p1 := sums[0] / n
	p2 := sums[1] / n
	p3 := sums[2] / n
	p4 := sums[3] / n
	return [...]float64{1, p1, (1 + float64(2*p2)) / 3, (float64(3*p1) + float64(2*p3)) / 5, (7 + float64(20*p2) + float64(8*p4)) / 35}
}

// differenceMoments returns the moments of X − Y from those of two independent variables, by the binomial theorem.
func differenceMoments(x, y [moments + 1]float64) (d [moments + 1]float64) {
	for k := range d {
		coefficient := 1.
		for j := range k + 1 {
			d[k] += float64(coefficient * x[k-j] * y[j])
			coefficient = -coefficient * float64(k-j) / float64(j+1)
		}
	}
	return d
}

// leastShares returns lower bounds of P(D > 0) and P(D < 0) for a variable with these moments. By the Chebyshev–Markov–Stieltjes
// inequalities both are attained by the distribution on 0 and two other points that has the same moments.
func leastShares(d [moments + 1]float64) (above, below float64) {
	// Weighted by D⁴, the reciprocal 1/D has the moments d[3], d[2] and d[1] over d[4]. The reciprocals of the two points are the nodes
	// of its Gaussian quadrature, which stay finite where a point goes to infinity.
	mean := d[3] / d[4]
	variance := d[2]/d[4] - float64(mean*mean)
	skew := (d[1]/d[4]-float64(mean*mean*mean))/variance - float64(3*mean)
	gap := math.Sqrt(float64(skew*skew) + float64(4*variance))
	if !(variance > 0) {
		return math.NaN(), math.NaN()
	}

	for _, side := range [...]float64{-gap, gap} {
		node := mean + float64((skew+side)/2)
		weight := (1 - skew/side) / 2
		share := float64(d[4] * weight * node * node * node * node)
		if node > 0 {
			above += share
		} else {
			below += share
		}
	}
	return above, below
}
