package analysis

import (
	"fmt"
	"math"
	"slices"

	"consilium/model/cholesky"
	"consilium/model/table"
)

// nominal is the multinomial logit model of an outcome whose levels have no order: log P(y = k)/P(y = first) = βₖᵀx (McCullagh,
// Nelder 1989, Generalized Linear Models, 5.2.4).
type nominal struct {
	design  *design
	outcome *table.Variable
}

var multinomKind = kindSpec{
	Name:     "multinom",
	Examples: []string{multinomExample},
	Answers:  "odds ratios of each level of the outcome against the first",
	InR:      "`nnet::multinom`",
	Exact:    "all",
	Refused:  "a level of the outcome has fewer than 10 patients: join it with another one",
	read:     multinom,
	Modes:    modes{modeSums: allTerms},
}

const multinomExample = "multinom(pain ~ age + sex + smoker)"

// multinom reads multinom(y ~ …).
func multinom(c call) (*Spec, error) {
	return readCategorical(c, multinomExample, func(d *design, outcome *table.Variable) (family, int) {
		return nominal{d, outcome}, len(outcome.Levels) - 1
	})
}

func (n nominal) sums(rows *table.Table) []float64 { return levelCounts(n.outcome, rows) }

// names returns those of an intercept and of the columns, as mild:age, for each level but the first that any patient has.
func (n nominal) names(state State) (names []string) {
	for _, level := range nonEmpty(state["sums"])[1:] {
		names = append(names, n.outcome.Levels[level]+":"+intercept)
		for _, c := range n.design.columns {
			names = append(names, n.outcome.Levels[level]+":"+c.name)
		}
	}
	return names
}

// start chooses intercepts that give each level as many patients as it has.
func (n nominal) start(state State) []float64 {
	weights, there := make([]float64, len(n.names(state))), nonEmpty(state["sums"])
	for i, level := range there[1:] {
		weights[i*(1+len(n.design.columns))] = roughLog(state["sums"][level]) - roughLog(state["sums"][there[0]])
	}
	return weights
}

// loss returns −log P of each patient's level. Its second derivatives are the covariance of the scores' derivatives, by the
// probabilities of the levels.
func (n nominal) loss(state State, weights []float64, rows *table.Table) derivatives {
	d, there, size := newDerivatives(len(weights)), nonEmpty(state["sums"]), 1+len(n.design.columns)
	scores, own, mean := make([]float64, len(there)), make([]float64, len(weights)), make([]float64, len(weights))
	x := make([]float64, size)
	x[0] = 1
	for i, columns := range standardised(n.design, state, rows) {
		copy(x[1:], columns)
		largest, sum := 0.0, 0.0
		for k := range there[1:] {
			scores[1+k] = cholesky.Dot(weights[k*size:(k+1)*size], x)
			largest = max(largest, scores[1+k])
		}
		for _, s := range scores {
			sum += math.Exp(s - largest)
		}
		d.loss += largest + math.Log(sum)
		for k, level := range there {
			p, is := math.Exp(scores[k]-largest)/sum, indicator(level == int(rows.Columns[n.outcome.Name][i]))
			if d.loss -= is * scores[k]; k == 0 {
				continue
			}
			clear(own)
			for j, v := range x {
				at := (k-1)*size + j
				own[at], mean[at] = v, p*v
				d.gradient[at] += (p - is) * v
			}
			d.addOuter(p, own)
		}
		d.addOuter(-1, mean)
	}
	return d
}

func (n nominal) answer(state State) Answer {
	own, columns, size := state.part("model"), columnScales(n.design, state), 1+len(n.design.columns)
	names := n.names(state)
	levels := len(names) / size
	e := estimatesOf(own, names, slices.Repeat(n.design.termsOf(size), levels), slices.Repeat(n.design.factorsOf(size), levels))
	if e.refusal != "" {
		return Answer{Refused: e.refusal}
	}
	a := Answer{Note: e.note(n.design), Glance: glanceOf(-own.scalar("loss"), state.scalar("rows"), float64(len(names)-len(e.cholesky.Dependent)))}
	a.Glance["deviance"] = Number(2 * own.scalar("loss"))
	e.ratio = "odds"
	var all [][]float64
	for first := 0; first < len(names); first += size {
		all = append(all, combinations(len(names), first, columns, 1)...)
	}
	e.addTerms(&a, 0, all)
	there := nonEmpty(state["sums"])
	addNote(&a, fmt.Sprintf("Odds are those of each value of %s against %s.", n.outcome.Name, n.outcome.Levels[there[0]]))
	for i := range a.Terms {
		a.Terms[i].Level = n.outcome.Levels[there[1+i/size]]
	}
	return a
}
