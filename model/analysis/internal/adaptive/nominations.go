package adaptive

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"maps"
	"math"
	"slices"

	"gonum.org/v1/gonum/stat/distuv"

	"consilium/model/analysis/internal/engine"
	"consilium/model/privacy"
	"consilium/model/table"
)

// A dictionary lists only the levels that are common at one hospital. So each hospital nominates its own common unlisted texts, by the
// weighted Gaussian set union of Gopi et al. (2020). It adds all the noise itself, and publishes no count.

const (
	// maxAdded is the most levels that are added to a category.
	maxAdded = 30
	// sureSignal is the number of standard deviations by which a total must exceed the threshold to be counted on.
	sureSignal = 2

	// A text of one patient passes with a probability of this part of δ, times the step's ρ. The noise uses all of that ρ but this part.
	// The rest outweighs the further δ up to a total ε of 40, so ledgers need to count only ρ.
	spareShare = 0.01
	// maxDelta is the δ at which ledgers state ε.
	maxDelta = 1e-5
)

// Nomination is a text that is to become a level.
type Nomination struct {
	Input int // its index in [Problem.Inputs]
	Text  string
}

// Nominates reports whether the next sum carries the hospitals' nominations. It is no [Sum]: [Fit.WithLevels] learns from it.
func (f Fit) Nominates() bool { return !f.Done() && f.stage() == nominationStage }

func (p Problem) categories() (count int) {
	for column := range p.Inputs {
		count += min(1, p.levelsOf(column))
	}
	return count
}

// Nominate returns the texts that pass a noisy threshold at a hospital, the commonest first. rho and delta are the study's. The secret
// must serve no other hospital or study. Equal totals get equal noise from it, so asking again costs nothing.
//
// Without a secret it returns the texts that pass nearly any noise. These have none, and must stay in the hospital.
func (p Problem) Nominate(t *table.Table, rho, delta float64, secret *[32]byte) []Nomination {
	rho *= p.Share(p.first(nominationStage))
	norm := privacy.Bound((1-spareShare)*rho, 1)
	texts, totals := p.weighTexts(t, norm)
	threshold := p.threshold(norm, spareShare*min(delta, maxDelta)*rho)
	if secret == nil {
		return passing(texts, totals, threshold+int64(math.Ceil(sureSignal*privacy.Width)))
	}

	seed := hmac.New(sha256.New, secret[:])
	fmt.Fprintf(seed, "%d %#v %d", norm, texts, totals)
	privacy.AddNoise(totals, [32]byte(seed.Sum(nil)))
	return passing(texts, totals, threshold)
}

// nominateInTheClear is Nominate without noise.
func (p Problem) nominateInTheClear(t *table.Table) []Nomination {
	norm := privacy.Bound(clearRho*p.Share(p.first(nominationStage)), 1)
	texts, totals := p.weighTexts(t, norm)
	return passing(texts, totals, p.threshold(norm, maxDelta))
}

// weighTexts returns the unlisted texts in order, and their totals. A patient's first row gives norm/√k to each of its k texts.
func (p Problem) weighTexts(t *table.Table, norm int64) (texts []Nomination, totals []int64) {
	weights := map[Nomination]int64{}
	var own []Nomination
	for _, rows := range engine.RowsByPatient(t) {
		own = own[:0]
		for input, v := range p.Inputs {
			if x := t.Columns[v.Name][rows[0]]; table.IsUnlisted(x) {
				own = append(own, Nomination{input, t.Unlisted[v.Name][table.UnlistedIndex(x)]})
			}
		}

		own = slices.DeleteFunc(own, func(n Nomination) bool { return !table.CanBeLevel(n.Text) })
		for _, n := range own {
			weights[n] += weightAmong(len(own), norm)
		}
	}

	texts = slices.SortedFunc(maps.Keys(weights), func(a, b Nomination) int { return cmp.Or(a.Input-b.Input, cmp.Compare(a.Text, b.Text)) })
	for _, n := range texts {
		totals = append(totals, weights[n])
	}
	return texts, totals
}

func weightAmong(texts int, norm int64) int64 {
	return int64(float64(norm) / math.Sqrt(float64(texts)))
}

// threshold returns the noisy total that none of a patient's own texts exceeds, but with a probability. The discrete Gaussian's tail is
// within 1 of the normal one (Canonne, Kamath and Steinke 2020, Proposition 25).
func (p Problem) threshold(norm int64, probability float64) (total int64) {
	for texts := 1; texts <= p.categories(); texts++ {
		noise := -privacy.Width * distuv.UnitNormal.Quantile(probability/float64(texts))
		total = max(total, weightAmong(texts, norm)+int64(math.Ceil(noise))+1)
	}
	return total
}

// passing returns the texts whose totals exceed a threshold, the largest first, and at most maxAdded of each input.
func passing(texts []Nomination, totals []int64, threshold int64) (passed []Nomination) {
	var above []int
	for i, total := range totals {
		if total > threshold {
			above = append(above, i)
		}
	}
	slices.SortStableFunc(above, func(a, b int) int { return cmp.Compare(totals[b], totals[a]) })

	taken := map[int]int{}
	for _, i := range above {
		if taken[texts[i].Input]++; taken[texts[i].Input] <= maxAdded {
			passed = append(passed, texts[i])
		}
	}
	return passed
}

// WithLevels returns the fit after the hospitals' nominations, which may be anything. The hospitals take turns.
func (f Fit) WithLevels(lists [][]Nomination) Fit {
	type ranked struct {
		Nomination
		rank int // among its hospital's for that input
	}
	var all []ranked
	for _, list := range lists {
		earlier := map[int]int{}
		for _, n := range list {
			all = append(all, ranked{n, earlier[n.Input]})
			earlier[n.Input]++
		}
	}
	slices.SortStableFunc(all, func(a, b ranked) int { return a.rank - b.rank })

	var inTurns []Nomination
	for _, r := range all {
		inTurns = append(inTurns, r.Nomination)
	}
	f.addLevels(inTurns)
	f.Number++
	return f
}

// addLevels extends the inputs by those texts that can be further levels, and reports whether all can.
func (f *Fit) addLevels(texts []Nomination) bool {
	listed := f.Inputs
	f.Inputs = slices.Clone(listed)
	open := map[int]*table.OpenLevels{}
	for _, n := range texts {
		if n.Input < 0 || n.Input >= len(listed) || listed[n.Input].Levels == nil {
			continue
		}
		if open[n.Input] == nil {
			open[n.Input] = listed[n.Input].Open()
			f.Inputs[n.Input] = &open[n.Input].Variable
		}

		if levels := open[n.Input]; len(levels.Levels) < len(listed[n.Input].Levels)+maxAdded && levels.Add(n.Text) {
			f.added = append(f.added, n)
		}
	}
	return len(f.added) == len(texts)
}
