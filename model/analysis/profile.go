package analysis

import (
	"math"
	"slices"
	"strconv"

	"consilium/model/cholesky"
	"consilium/model/table"
)

// profile searches places of a likelihood side by side. One is its optimum, and others are the best places where a combination
// of weights is 0. The last are the ends of a 95 % interval: how far the combination can go until the likelihood has fallen by
// as much as that allows (Venzon, Moolgavkar 1988, Applied Statistics 37, 87). Each search is Newton's method with one
// condition more.
type profile struct {
	at    func(weights []float64, rows *table.Table) derivatives
	aims  []profileTarget
	start []float64
	least float64 // the loss at the optimum
	// penalty returns what is added to the loss, and to its first derivatives, when the second ones are known. It takes a sum
	// of its own. It can be nil.
	penalty func(weights []float64, second *cholesky.Factors, rows *table.Table) []float64
}

// profileTarget is what a search looks for.
type profileTarget struct {
	along []float64 // a combination of weights; nil: the optimum
	side  float64   // −1 or 1: the end of its interval on that side; 0: where it is 0
}

const (
	halfCritical    = 3.841458820694124 / 2 // half of the 95 % point of χ² with one degree of freedom
	maxProfileSteps = 40                    // steps
	smallStep       = 1e-12                 // squared, in standard errors
)

func searchAt(i int) string { return KEY("search") + strconv.Itoa(i) }

// part returns what is known of a search.
func (p profile) part(state State, i int) State {
	own := state.part(searchAt(i))
	if own["weights"] == nil {
		own["weights"] = p.start
	}
	return own
}

// Step advances all searches that have not ended.
func (p profile) Step(state State) Step {
	steps := make([]Step, len(p.aims))
	for i, a := range p.aims {
		steps[i] = p.searchStep(a, p.part(state, i)).under(searchAt(i))
	}
	return concat(steps...)
}

// searchStep advances one search. With a penalty, which depends on the summed Hessian, an iteration takes two sums.
func (p profile) searchStep(a profileTarget, own State) Step {
	k := len(p.start)
	switch {
	case own.scalar("outcome") != searching:
		return Step{}
	case own["plain"] != nil:
		return p.penaltyStep(a, own)
	}

	return Step{
		Len:   derivativesLength(k),
		Local: func(rows *table.Table) []float64 { return p.at(own["weights"], rows).bounded() },
		Apply: func(_ State, sum []float64) (State, error) {
			if p.penalty != nil {
				return own.with("plain", slices.Clone(sum)...), nil
			}
			return p.step(a, own, derivativesOf(sum, k)), nil
		},
	}
}

// penaltyStep adds the penalty to the stored derivatives, and completes the iteration.
func (p profile) penaltyStep(a profileTarget, own State) Step {
	k := len(p.start)
	return Step{
		Len: 1 + k,
		Local: func(rows *table.Table) []float64 {
			return p.penalty(own["weights"], factorise(derivativesOf(own["plain"], k).hessian, k), rows)
		},
		Apply: func(_ State, sum []float64) (State, error) {
			d := derivativesOf(slices.Clone(own["plain"]), k)
			d.loss += sum[0]
			for j, x := range sum[1:] {
				d.gradient[j] += x
			}

			next := p.step(a, own, d)
			delete(next, "plain")
			return next, nil
		},
	}
}

// step goes to where the condition would hold if the loss were a parabola, or halfway back if the last step made it worse.
func (p profile) step(a profileTarget, own State, d derivatives) State {
	next := own.with("steps", own.scalar("steps")+1)
	worse := own["loss"] != nil && d.loss > own.scalar("loss")+1e-9
	switch {
	case a.side != 0:
		worse = d.loss > p.least+4*halfCritical
	case a.along != nil && own.scalar("steps") < 2:
		worse = false // the first step goes to where the combination is 0, which costs something
	}
	if next.scalar("steps") >= maxProfileSteps {
		next["outcome"] = []float64{unfinished}
	}
	if worse && own["from"] != nil {
		half := make([]float64, len(own["weights"]))
		for i, w := range own["weights"] {
			half[i] = (own["from"][i] + w) / 2
		}
		next["weights"] = half
		return next
	}
	f := factorise(d.hessian, len(d.gradient))
	u, times, along := f.Forward(d.gradient), 0.0, make([]float64, len(d.gradient))
	if a.along != nil {
		along = f.Forward(a.along)
		square := cholesky.Dot(along, along)
		if square == 0 { // a column that is the same in all patients
			next["outcome"] = []float64{unfinished}
			return next
		}
		if a.side == 0 {
			times = (cholesky.Dot(u, along) - cholesky.Dot(a.along, own["weights"])) / square
		} else if room := 2*(halfCritical+p.least-d.loss) + cholesky.Dot(u, u); room > 0 {
			times = a.side * math.Sqrt(room/square)
		}
	}
	for i := range u {
		u[i] = float64(times*along[i]) - u[i]
	}
	weights := f.Solve(u)
	for i, w := range own["weights"] {
		weights[i] += w
	}
	dependent := make([]float64, len(weights))
	for _, j := range f.Dependent {
		dependent[j] = 1
	}
	next["from"], next["weights"], next["loss"] = own["weights"], weights, []float64{d.loss}
	next["second"], next["dependent"] = d.hessian, dependent
	if cholesky.Dot(u, u) <= smallStep {
		next["outcome"] = []float64{found}
	}
	return next
}

// reached returns the value of a combination where its search has ended. It is undefined if the search goes on, or has no end.
func (p profile) reached(state State, i int) Number {
	own := state.part(searchAt(i))
	if own.scalar("outcome") != found {
		return notDefined
	}
	return Number(cholesky.Dot(p.aims[i].along, own["weights"]))
}
