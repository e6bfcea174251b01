package ranking

import (
	"math"
	"slices"
)

// A pair of a patient with the event and one without is concordant if the first has the higher score, and the AUC is the share of
// such pairs. The counts decide every pair of two different groups. Within a group the share is estimated from moments, which also
// give it bounds that hold for all data.
//
// The AUC and its bounds enter replicated states, so products are rounded explicitly where a processor could fuse them with a sum.

// AUC is the area under the ROC curve of all hospitals' patients. All figures but Fine have two decimals.
type AUC struct {
	Estimate float64
	// Fine is the estimate with four decimals. Similar models have a similar error, so it serves to compare them.
	Fine float64
	// Low and High contain the AUC of the pooled patients.
	Low, High float64
	// ConfLow and ConfHigh are a 95 % confidence interval, which allows for sampling and for the grouping. Both are 0 if Dependent is set.
	ConfLow, ConfHigh float64
	// Widened says that sampling alone would give a narrower interval.
	Widened bool
	// Dependent says that some patient has several scores: see [MarkDependent].
	Dependent bool
}

// IsAccurate reports whether the estimate is certainly within 0.01 of the pooled AUC, so that it can stand without its bounds. All
// three figures are multiples of 0.01, so comparing with 0.015 is safe from rounding.
func (a AUC) IsAccurate() bool { return max(a.Estimate-a.Low, a.High-a.Estimate) < 0.015 }

// AUCOf computes the AUC from the sum of [Counts]. It reports false if there is no pair.
func AUCOf(lots []float64) (AUC, bool) {
	least, estimate, most := concordance(lots, concordanceWithin)
	if math.IsNaN(estimate) {
		return AUC{}, false
	}

	// The bounds are rounded outwards. slack keeps a rounding error from moving them by a whole hundredth.
	const slack, z95 = 1e-9, 1.959963984540054
	a := AUC{Estimate: twoDecimals(estimate), Low: math.Floor(float64(100*least)+slack) / 100, High: math.Ceil(float64(100*most)-slack) / 100}
	a.Fine = math.Round(1e4*estimate) / 1e4

	if a.Dependent = lots[lotReleased] == 0 && lots[lotDependent] > 0; a.Dependent {
		return a, true
	}

	// The interval is symmetric on the logit scale, which keeps it between 0 and 1 (Qin, Hotilovac 2008).
	a.ConfLow = a.Estimate
	a.ConfHigh = a.Estimate
	if estimate > 0 && estimate < 1 {
		odds := estimate / (1 - estimate)
		factor := math.Exp(z95 * stdError(lots, estimate) / (estimate * (1 - estimate)))
		a.ConfLow = twoDecimals(odds / (odds + factor))
		a.ConfHigh = twoDecimals(odds / (odds + 1/factor))
	}

	// The error of the grouping does not shrink with more patients, so it can exceed that of sampling.
	low, high := plausibleConcordance(lots)
	low, high = twoDecimals(low), twoDecimals(high)
	a.Widened = low < a.ConfLow || high > a.ConfHigh
	a.ConfLow = min(a.ConfLow, low)
	a.ConfHigh = max(a.ConfHigh, high)
	return a, true
}

// MarkDependent notes in a hospital's part of the sum of [Counts] that some patient has several scores. The sum then shows how many
// hospitals have such patients, and its AUC has no confidence interval, since DeLong's variance is that of independent scores.
func MarkDependent(part []float64) {
	if len(part) >= LotLength {
		part[lotDependent] = 1
	}
}

func twoDecimals(x float64) float64 { return math.Round(100*x) / 100 }

// outcomesOf returns the numbers of a group's patients with and without the event.
func outcomesOf(lot []float64) (with, without float64) {
	return lot[lotEvents], lot[lotPatients] - lot[lotEvents]
}

// concordance returns the share of concordant pairs, between the least and the greatest that the sums allow. Ties count half.
// within estimates that share in one group.
func concordance(lots []float64, within func(lot []float64) float64) (least, estimate, most float64) {
	var below, events float64
	for lot := range slices.Chunk(lots, LotLength) {
		with, without := outcomesOf(lot)

		// Pairs with a patient of a lower group (below counts those without the event) are concordant. Pairs within the group are open.
		decided := float64(with * below)
		open := float64(with * without)
		estimate += decided + float64(open*within(lot))

		leastWithin, mostWithin := boundsWithin(lot)
		least = least + decided + float64(open*leastWithin)
		most = most + decided + float64(open*mostWithin)
		below += without
		events += with
	}

	pairs := float64(events * below)
	return least / pairs, estimate / pairs, most / pairs
}

// smoothConcordance estimates the share of concordant pairs in one group, as that of two polynomial densities with the group's moments.
func smoothConcordance(lot []float64) float64 {
	with, without := outcomesOf(lot)
	if with*without == 0 {
		return 0.5
	}

	// With aₖ and bₖ the mean of Pₖ among those with and without the event, the densities are Σ (2k+1)·aₖ·Pₖ and the same in b.
	// Integrating one against the other's distribution function gives ½·(1 + Σ (aₖ₊₁·bₖ − aₖ·bₖ₊₁)), with a₀ = b₀ = 1. The slices hold
	// sums, and begin at P₁.
	a, b := lot[lotWith:lotWithout], lot[lotWithout:LotLength]
	twice := 1 + a[0]/with - b[0]/without
	for k := range moments - 1 {
		twice += float64(a[k+1]/with*(b[k]/without)) - float64(a[k]/with*(b[k+1]/without))
	}
	return min(1, max(0, float64(twice/2)+releasedCorrection(lot)))
}

// isTied reports whether all patients of a group have one score, as with a few categorical predictors. Far out in a tail, different
// scores have the same place, so there nothing follows from a variance of 0.
func isTied(lot []float64) bool {
	mean := (lot[lotWith] + lot[lotWithout]) / lot[lotPatients]
	square := (1 + 2*(lot[lotWith+1]+lot[lotWithout+1])/lot[lotPatients]) / 3 // the mean of u², since P₂(u) = (3u²−1)/2
	return math.Abs(square-float64(mean*mean)) < 1e-9 && math.Abs(mean) < 0.999
}

// stdError is that of DeLong, DeLong and Clarke-Pearson (1988, Biometrics 44, 837), from the variance of each patient's share of
// concordant pairs. The part of that variance within a group is Hanley and McNeil's (1982), averaged over both outcomes.
func stdError(lots []float64, auc float64) float64 {
	var events, others float64
	for lot := range slices.Chunk(lots, LotLength) {
		with, without := outcomesOf(lot)
		events += with
		others += without
	}

	var ofEvents, ofOthers, below float64
	above := events
	for lot := range slices.Chunk(lots, LotLength) {
		with, without := outcomesOf(lot)
		share := concordanceWithin(lot)
		variance := 0.
		if !isTied(lot) {
			// (Q₁ + Q₂)/2 − A², with Q₁ = A/(2−A) and Q₂ = 2A²/(1+A) for the group's own AUC A.
			variance = (share/(2-share)+2*share*share/(1+share))/2 - share*share
		}

		above -= with
		ofEvents += with * (math.Pow((below+without*share)/others-auc, 2) + variance*math.Pow(without/others, 2))
		ofOthers += without * (math.Pow((above+with*share)/events-auc, 2) + variance*math.Pow(with/events, 2))
		below += without
	}
	// The variance of the AUC is S₁₀/events + S₀₁/others, where each S is the sample variance of those patients' shares.
	return math.Sqrt(ofEvents/(events*max(1, events-1)) + ofOthers/(others*max(1, others-1)))
}
