package glm

import (
	"fmt"
	"math"
	"slices"

	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/analysis/result"
	"consilium/model/cholesky"
	"consilium/model/table"
)

// nominal is the multinomial logit model of an outcome whose levels have no order: log P(y = k)/P(y = first) = βₖᵀx (McCullagh,
// Nelder 1989, Generalized Linear Models, 5.2.4).
type nominal struct {
	design  *design.Design
	outcome *table.Variable
}

var MultinomKind = rcall.Kind{
	Name:     "multinom",
	Examples: []string{multinomExample},
	Answers:  "odds ratios of each level of the outcome against the first",
	InR:      "`nnet::multinom`",
	Exact:    "all",
	Refused:  "a level of the outcome has fewer than 10 patients: join it with another one",
	Read:     multinom,
	Modes:    rcall.Modes{rcall.ModeSums: rcall.Plus(rcall.AllTerms, rcall.OptionWeights)},
}

const multinomExample = "multinom(pain ~ age + sex + smoker)"

// multinom reads multinom(y ~ …).
func multinom(c rcall.Call) (*engine.Spec, error) {
	return readCategorical(c, multinomExample, func(d *design.Design, outcome *table.Variable) (family, int) {
		return nominal{d, outcome}, len(outcome.Levels) - 1
	})
}

func (n nominal) sums(rows *table.Table) []float64 { return levelCounts(n.outcome, rows) }

// names returns the names of the coefficients, such as mild:age, for each observed level but the first.
func (n nominal) names(state engine.State) (names []string) {
	for _, level := range num.NonEmpty(state[keySums])[1:] {
		names = append(names, n.outcome.Levels[level]+":"+design.Intercept)
		for _, c := range n.design.Columns {
			names = append(names, n.outcome.Levels[level]+":"+c.Name)
		}
	}
	return names
}

// start chooses intercepts that give each level as many patients as it has.
func (n nominal) start(state engine.State) []float64 {
	weights := make([]float64, len(n.names(state)))
	observed := num.NonEmpty(state[keySums])
	for i, level := range observed[1:] {
		weights[i*(1+len(n.design.Columns))] = num.RoughLog(state[keySums][level]) - num.RoughLog(state[keySums][observed[0]])
	}
	return weights
}

// loss sums −log P of each patient's level. Level k has the gradient (pₖ − [y = k])·x, and the Hessian is (diag(p) − ppᵀ) ⊗ xxᵀ. The
// first observed level is the reference, whose score is 0.
func (n nominal) loss(state engine.State, weights []float64, rows *table.Table) fit.Derivatives {
	d := fit.NewDerivatives(len(weights))
	observed := num.NonEmpty(state[keySums])
	size := 1 + len(n.design.Columns)
	scores := make([]float64, len(observed))
	own := make([]float64, len(weights))
	mean := make([]float64, len(weights))
	x := make([]float64, size)
	frequencies := engine.WeightsOf(rows)
	x[0] = 1

	for i, columns := range standardised(n.design, state, rows) {
		copy(x[1:], columns)
		largest := 0.0
		sum := 0.0
		w := frequencies[i]
		for k := range observed[1:] {
			scores[1+k] = cholesky.Dot(weights[k*size:(k+1)*size], x)
			largest = max(largest, scores[1+k])
		}

		// Subtracting the largest score keeps the exponentials from overflowing.
		for _, s := range scores {
			sum += math.Exp(s - largest)
		}

		d.Loss += w * (largest + math.Log(sum))
		for k, level := range observed {
			p := math.Exp(scores[k]-largest) / sum
			indicator := num.Indicator(level == int(rows.Columns[n.outcome.Name][i]))
			d.Loss -= w * indicator * scores[k]
			if k == 0 {
				continue
			}
			clear(own)
			for j, v := range x {
				at := (k-1)*size + j
				own[at] = v
				mean[at] = p * v
				d.Gradient[at] += w * (p - indicator) * v
			}
			d.AddOuter(w*p, own)
		}
		d.AddOuter(-w, mean)
	}

	return d
}

func (n nominal) answer(state engine.State) result.Answer {
	own := state.Part(fit.KeyModel)
	columns := columnScales(n.design, state)
	size := 1 + len(n.design.Columns)
	names := n.names(state)
	levels := len(names) / size
	e := fit.EstimatesOf(own, names, slices.Repeat(n.design.TermsOf(size), levels), slices.Repeat(n.design.FactorsOf(size), levels))
	if e.Refusal != "" {
		return result.Answer{Refused: e.Refusal}
	}

	a := result.Answer{
		Note:   e.Note(n.design),
		Glance: fit.GlanceOf(-own.Scalar(fit.KeyLoss), num.Sum(state[keySums]), float64(len(names)-len(e.Cholesky.Dependent))),
	}

	a.Glance["deviance"] = result.Number(2 * own.Scalar(fit.KeyLoss))
	e.Ratio = "odds"
	var all [][]float64
	for first := 0; first < len(names); first += size {
		all = append(all, fit.Combinations(len(names), first, columns, 1)...)
	}

	e.AddTerms(&a, 0, all)
	observed := num.NonEmpty(state[keySums])
	engine.AddNote(&a, fmt.Sprintf("Odds are those of each value of %s against %s.", n.outcome.Name, n.outcome.Levels[observed[0]]))
	for i := range a.Terms {
		a.Terms[i].Level = n.outcome.Levels[observed[1+i/size]]
	}
	return a
}
