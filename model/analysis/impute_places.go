package analysis

import (
	"math"
	"slices"

	"consilium/model/table"
)

// location is where the values of an item are. Those of a number lie around a center, those of a category at its levels.
type location struct {
	scale
	shares []float64
}

// locationsLength counts a total for each level, and three for a number.
func (a chainedEquations) locationsLength() (n int) {
	for _, i := range a.covariates {
		if n += i.levels; i.levels == 0 {
			n += 3
		}
	}
	return n
}

// countMissing counts the patients who lack each item, and those who lack none, and returns the places of those who have it. Each
// patient has a random weight in these sums, as in all that follow. Without it, they would show the few who lack an item beside
// a sum over all patients.
func (a chainedEquations) countMissing(rows *table.Table) []float64 {
	p := &completedData{rows: rows.Rows, secrets: a.secrets(rows)}
	part, lacks := make([]float64, len(a.covariates)+1), make([]bool, rows.Rows)
	for j, i := range a.covariates {
		values, random := i.values(rows), p.random("place", j, 0)
		weights := make([]float64, len(values))
		for row, x := range values {
			if weights[row] = random.ExpFloat64(); x != x {
				part[j]++
				lacks[row] = true
				weights[row], values[row] = 0, 0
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
		var all, sum, distances float64
		for row, x := range values {
			all += weights[row]
			sum += weights[row] * (x - i.span.middle) / i.span.half
		}
		for row, x := range values {
			distances += weights[row] * math.Abs((x-i.span.middle)/i.span.half-sum/max(all, 1e-9))
		}
		part = append(part, all, sum, distances)
	}
	for _, lack := range lacks {
		part[len(a.covariates)] += indicator(!lack)
	}
	return part
}

// locations computes the locations from the sums, with the same bits everywhere.
func (a chainedEquations) locations(state State) []location {
	sums, found := state["places"], make([]location, len(a.covariates))
	for j, i := range a.covariates {
		if i.levels > 0 {
			all := sumOf(sums[:i.levels])
			for _, x := range sums[:i.levels] {
				found[j].shares = append(found[j].shares, x/all)
			}
			sums = sums[i.levels:]
			continue
		}
		found[j].scale = scales([]span{i.span}, sums[1:3], sums[0])[0]
		sums = sums[3:]
	}
	return found
}

// targets returns the items with gaps that a model fills in, in their order. An item with one level needs no model.
func (a chainedEquations) targets(state State) (targets []int) {
	places := a.locations(state)
	for i, n := range state["gaps"] {
		if n > 0 && (a.covariates[i].levels == 0 || len(places[i].levels()) > 1) {
			targets = append(targets, i)
		}
	}
	return targets
}

// levels returns those that any patient has.
func (p location) levels() (some []int) {
	for level, share := range p.shares {
		if share > 0 {
			some = append(some, level)
		}
	}
	return some
}

// nextModel returns the model that is fitted next, or nil when all gaps are filled in.
func (a chainedEquations) nextModel(state State) *imputationModel {
	rounds := sweeps
	for _, n := range state["gaps"] {
		if n >= longMissingShare*state.scalar("rows") {
			rounds = longSweeps
		}
	}
	if step := fittedModels(state); step < rounds*len(a.targets(state)) {
		return a.modelAt(state, step)
	}
	return nil
}

// modelAt returns the model of a step.
func (a chainedEquations) modelAt(state State, step int) *imputationModel {
	targets := a.targets(state)
	e := a.modelOf(state, targets[step%len(targets)])
	if e.step = step; step >= len(targets) {
		e.before = slices.Collect(slices.Chunk(state[modelKey(step-len(targets))], e.coefficients()))
	}
	return e
}

// modelOf returns the model of an item, given all others.
func (a chainedEquations) modelOf(state State, target int) *imputationModel {
	e, places := &imputationModel{target: target, strata: a.strata, n: state.scalar("rows"), free: 1}, a.locations(state)
	if a.strata {
		e.free = state.scalar("strata")
	}
	for i, p := range places {
		levels := p.levels()
		switch {
		case i == target:
			for _, level := range levels {
				e.levels, e.shares = append(e.levels, level), append(e.shares, p.shares[level])
			}
		case a.covariates[i].levels == 0:
			e.others = append(e.others, predictor{i, -1, scale{0, 1}})
		case len(levels) > 0:
			for _, level := range levels[1:] {
				e.others = append(e.others, predictor{i, level, scale{p.shares[level], 1}})
			}
		}
	}
	return e
}
