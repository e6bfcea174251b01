package ranking

// A model that separates the outcomes well leaves one large group, because no group may hold one outcome alone. Polynomial densities
// cannot follow two narrow peaks, and would put a perfect ranking at about 0.9. The same moments then prove a much higher concordance.

// concordanceWithin estimates the share of concordant pairs in one group. If the moments rule out the smooth estimate, it returns the
// middle of the range that they leave.
func concordanceWithin(lot []float64) float64 {
	smooth := smoothConcordance(lot)
	with, without := outcomesOf(lot)
	if with*without == 0 || lot[lotReleased] > 0 { // a stored study keeps its figure
		return smooth
	}

	events, others := powerMoments(lot[lotWith:lotWithout], with), powerMoments(lot[lotWithout:LotLength], without)
	if discordant := maxShareNotAbove(events, others); discordant < 1-smooth {
		return 1 - discordant/2
	}
	if concordant := maxShareNotAbove(others, events); concordant < smooth {
		return concordant / 2
	}
	return smooth
}

// powerMoments turns the sums of P₁(u) to P₄(u) over n patients into the means of u⁰ to u⁴.
func powerMoments(sums []float64, n float64) [moments + 1]float64 {
	p1, p2, p3, p4 := sums[0]/n, sums[1]/n, sums[2]/n, sums[3]/n
	return [...]float64{1, p1, (1 + float64(2*p2)) / 3, (float64(3*p1) + float64(2*p3)) / 5, (7 + float64(20*p2) + float64(8*p4)) / 35}
}

// maxShareNotAbove bounds P(D ≤ 0) for the difference D = X − Y of two independent variables with these moments. For any positive r
// and s, q(D) = (1 − D/r)(1 − D/s) is at least 1 where D ≤ 0, so the probability is at most E[q(D)²] by Markov's inequality. The best
// roots are near the mean of D, and a grid is enough to find them.
func maxShareNotAbove(x, y [moments + 1]float64) float64 {
	var d [moments + 1]float64 // E[Dᵏ], by the binomial theorem
	for k := range d {
		coefficient := 1.
		for j := range k + 1 {
			d[k] += float64(coefficient * x[k-j] * y[j])
			coefficient = -coefficient * float64(k-j) / float64(j+1)
		}
	}

	// Dividing by the fourth power of a smaller mean would magnify the rounding of the sums.
	const minMean, stepsPerMean = 0.2, 8
	if !(d[1] >= minMean) {
		return 1
	}

	bound := 1.
	for i := stepsPerMean / 2; i <= 2*stepsPerMean; i++ {
		for j := i; j <= 2*stepsPerMean; j++ {
			r, s := d[1]*float64(i)/stepsPerMean, d[1]*float64(j)/stepsPerMean
			b, c := -(r+s)/(r*s), 1/(r*s) // q(D) = 1 + b·D + c·D²
			bound = min(bound, 1+float64(2*b*d[1])+float64((float64(b*b)+float64(2*c))*d[2])+float64(2*b*c*d[3])+float64(c*c*d[4]))
		}
	}
	return max(0, bound)
}
