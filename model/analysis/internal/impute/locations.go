package impute

import (
	"math"
	"slices"

	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/num"
	"consilium/model/table"
)

// Location is the marginal distribution of a covariate: its centre and spread, or the share of each level.
type Location struct {
	design.Scale
	shares []float64
}

// locationsLength counts a total for each level, and three for a number.
func (a ChainedEquations) locationsLength() (n int) {
	for _, i := range a.covariates {
		n += i.levels
		if i.levels == 0 {
			n += 3
		}
	}
	return n
}

// countMissing counts the missing values of each covariate and the complete cases, followed by the sums for the locations. Those
// sums have random weights, like all later ones, because their difference from a sum over all patients would otherwise disclose the
// incomplete cases.
func (a ChainedEquations) countMissing(rows *table.Table) []float64 {
	p := &completedData{rows: rows.Rows, secrets: a.secrets(rows)}
	part := make([]float64, len(a.covariates)+1)
	lacks := make([]bool, rows.Rows)
	for j, i := range a.covariates {
		// Exponential weights are those of the Bayesian bootstrap. A missing value (NaN) gets the weight 0.
		values := i.values(rows)
		random := p.random("place", j, 0)
		weights := make([]float64, len(values))
		for row, x := range values {
			weights[row] = random.ExpFloat64()
			if math.IsNaN(x) {
				part[j]++
				lacks[row] = true
				weights[row] = 0
				values[row] = 0
			}
		}

		if i.levels > 0 {
			shares := make([]float64, i.levels)
			for row, x := range values {
				shares[int(x)] += weights[row]
			}
			part = append(part, shares...)
			continue
		}

		// A number has the total weight, and the weighted form of design.Moments.
		var all, sum, distances float64
		for row, x := range values {
			all += weights[row]
			sum += weights[row] * (x - i.span.Middle) / i.span.Half
		}

		for row, x := range values {
			distances += weights[row] * math.Abs((x-i.span.Middle)/i.span.Half-sum/max(all, 1e-9))
		}
		part = append(part, all, sum, distances)
	}

	for _, lack := range lacks {
		part[len(a.covariates)] += num.Indicator(!lack)
	}
	return part
}

// Locations computes the locations from the sums, with the same bits everywhere.
func (a ChainedEquations) Locations(state engine.State) []Location {
	sums := state[keyLocations]
	found := make([]Location, len(a.covariates))
	for j, i := range a.covariates {
		if i.levels > 0 {
			all := num.Sum(sums[:i.levels])
			for _, x := range sums[:i.levels] {
				found[j].shares = append(found[j].shares, x/all)
			}
			sums = sums[i.levels:]
			continue
		}
		weight := sums[0]
		moments := sums[1:3]
		found[j].Scale = design.Scales([]design.Span{i.span}, moments, weight)[0]
		sums = sums[3:]
	}

	return found
}

// targets returns the incomplete covariates that need a model. A covariate with one observed level needs none.
func (a ChainedEquations) targets(state engine.State) (targets []int) {
	locations := a.Locations(state)
	for i, n := range state[keyMissing] {
		if n > 0 && (a.covariates[i].levels == 0 || len(locations[i].levels()) > 1) {
			targets = append(targets, i)
		}
	}
	return targets
}

// levels returns the observed levels.
func (p Location) levels() (some []int) {
	for level, share := range p.shares {
		if share > 0 {
			some = append(some, level)
		}
	}
	return some
}

// NextModel returns the model that is fitted next, or nil after the last sweep.
func (a ChainedEquations) NextModel(state engine.State) *ImputationModel {
	rounds := Sweeps
	for _, n := range state[keyMissing] {
		if n >= longMissingShare*state.Scalar(engine.KeyRows) {
			rounds = longSweeps
		}
	}
	if step := FittedModels(state); step < rounds*len(a.targets(state)) {
		return a.modelAt(state, step)
	}
	return nil
}

// modelAt returns the model of a step.
func (a ChainedEquations) modelAt(state engine.State, step int) *ImputationModel {
	targets := a.targets(state)
	e := a.modelOf(state, targets[step%len(targets)])
	// From the second sweep on, the same covariate's previous model is len(targets) steps back.
	e.step = step
	if step >= len(targets) {
		e.before = slices.Collect(slices.Chunk(state[ModelKey(step-len(targets))], e.coefficients()))
	}
	return e
}

// modelOf returns the model of a covariate, given all others.
func (a ChainedEquations) modelOf(state engine.State, target int) *ImputationModel {
	e := &ImputationModel{target: target, strata: a.strata, n: state.Scalar(engine.KeyRows), fittedIntercepts: 1}
	locations := a.Locations(state)
	if a.strata {
		e.fittedIntercepts = state.Scalar(engine.KeyStrata)
	}

	for i, p := range locations {
		levels := p.levels()
		switch {
		case i == target:
			for _, level := range levels {
				e.levels = append(e.levels, level)
				e.shares = append(e.shares, p.shares[level])
			}
		case a.covariates[i].levels == 0:
			// A number has no level, which −1 marks. completedData holds it standardised by p.Scale already, so it enters as it is.
			e.others = append(e.others, predictor{i, -1, design.Scale{Center: 0, Spread: 1}})
		case len(levels) > 0:
			// A category has an indicator for each observed level but the first, centred at that level's share.
			for _, level := range levels[1:] {
				e.others = append(e.others, predictor{i, level, design.Scale{Center: p.shares[level], Spread: 1}})
			}
		}
	}

	return e
}
