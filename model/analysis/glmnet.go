package analysis

import (
	"math"
	"slices"

	"consilium/model/cholesky"
	"consilium/model/formula"
	"consilium/model/table"
)

// ridge is a regression whose coefficients are drawn towards 0. Half of λ times their squares, for columns with standard
// deviation 1, is added to the mean loss of a patient (Hoerl, Kennard 1970, Technometrics 12, 55; Friedman, Hastie, Tibshirani
// 2010, Journal of Statistical Software 33(1), whose glmnet has this for alpha = 0). The model without that penalty is fitted
// beside it.
type ridge struct {
	regression
	lambda float64
}

const glmnetExample = "glmnet(died ~ age + bmi + smoker, binomial, alpha = 0, lambda = 0.1)"

var glmnetKind = kindSpec{
	Name:     "glmnet",
	Examples: []string{glmnetExample},
	Answers:  "ridge regression",
	InR:      "`glmnet` with `alpha = 0`",
	Exact:    "all; the estimates are biased, so there are no p values or confidence intervals",
	Refused:  "`lambda` is missing, or `alpha` is not 0",
	read:     glmnet,
	Modes:    modes{modeSums: plus(allTerms, optionOffset, optionPoisson)},
}

// glmnet reads glmnet(y ~ …, binomial, alpha = 0, lambda = 0.1).
func glmnet(c call) (*Spec, error) {
	o := options{call: c, example: glmnetExample}
	asked, read := c.Expr, glm
	asked.Args = slices.DeleteFunc(slices.Clone(c.Args), func(a formula.Expr) bool {
		return a.Text == "=" && (a.Args[0].Text == "alpha" || a.Args[0].Text == "lambda")
	})
	if family := readFamily(&o); family == "" || family == "gaussian" { // as in R
		asked.Args, read = asked.Args[:min(1, len(asked.Args))], lm
	}
	inner := c.inside(asked)
	inner.likelihoodOnly = true
	spec, err := read(inner)
	if err != nil {
		return nil, err
	}
	g := ridge{spec.method.(regression), o.number("lambda", math.NaN(), 0, 1e6, 0)}
	switch alpha := o.number("alpha", 1, 0, 1, 0); {
	case o.err != nil:
		return nil, o.err
	case alpha != 0:
		return nil, c.Errorf("only ridge regression is answered: add alpha = 0, as in %s", glmnetExample)
	case math.IsNaN(g.lambda):
		return nil, c.Errorf("say how strong the penalty is: lambda = 0.1, as in %s", glmnetExample)
	case len(g.design.columns) == 0:
		return nil, c.Errorf("ridge regression needs variables, as in %s", glmnetExample)
	}
	spec.method = g
	return spec, nil
}

// penalties returns twice the cost of each weight's square. The intercept has none. For a number glmnet divides λ by the
// outcome's standard deviation.
func (g ridge) penalties(state State) []float64 {
	lambda, squares := g.lambda, state["squares"]
	if g.linear {
		last := len(squares) - 1
		deviation := math.Sqrt(squares[last] / state.scalar("rows"))
		lambda, squares = lambda/(deviation*g.scaled(state).unit.spread), squares[:last]
	}
	list := []float64{0}
	for _, square := range squares {
		list = append(list, lambda*square)
	}
	return list
}

func (g ridge) search(state State) objective { return objective{g.names(), g.scaled(state).pooled} }

// Step sums the moments and the squares of the columns, and then fits the models without and with the penalty side by side.
func (g ridge) Step(state State) Step {
	switch {
	case state["moments"] == nil:
		return g.regression.Step(state)
	case state["squares"] == nil:
		squares := store("squares", len(g.spans()), func(rows *table.Table) []float64 { return g.squares(state, rows) })
		return squares.then(func(state State) State { return state.join("ridge", State{"weights": state.part("model")["weights"]}) })
	}

	penalised := g.search(state).Step(state.part("ridge"))
	penalised.Apply = func(own State, sum []float64) (State, error) {
		k := len(g.names())
		d := derivativesOf(slices.Clone(sum), k)
		for j, p := range g.penalties(state) {
			w := own["weights"][j]
			d.loss += float64(p*w*w) / 2
			d.gradient[j] += float64(p * w)
			d.hessian[cholesky.Triangle(k, j, j)] += p
		}
		return newtonUpdate(own, d), nil
	}

	return concat(g.regression.Step(state), penalised.under("ridge"))
}

// squares returns the sum of squares of each standardised column, and of a numeric outcome.
func (g ridge) squares(state State, rows *table.Table) []float64 {
	x, outcomes, _ := g.scaled(state).matrix(rows, len(g.design.columns))
	part := make([]float64, len(g.spans()))
	for i := range x {
		if g.linear {
			x[i] = append(x[i], outcomes[i])
		}
		for j, v := range x[i] {
			part[j] += v * v
		}
	}
	return part
}

// Result returns coefficients, with the errors by which they vary.
func (g ridge) Result(state State) Answer {
	own, s, k := state.part("ridge"), g.scaled(state), len(g.names())
	e := newEstimates(own, g.names(), g.design)
	if e.refusal != "" {
		return Answer{Refused: e.refusal}
	}
	a := Answer{Note: e.note(g.design)}
	addNote(&a, "Estimates are drawn towards 0. Nobody knows by how much, so there is no p and no interval.")
	plain, penalties, df := g.regression.Result(state), g.penalties(state), float64(k)
	for j, p := range penalties {
		unit := make([]float64, k)
		unit[j] = 1
		u := e.cholesky.Forward(unit)
		df -= p * cholesky.Dot(u, u)
	}
	if g.linear { // the loss has the penalty in it
		squares := 2 * own.scalar("loss")
		for j, p := range penalties {
			squares -= p * own["weights"][j] * own["weights"][j]
		}
		e.variance = squares / (state.scalar("rows") - df)
	}
	for i, c := range s.combinations(k) {
		t, z, square := e.term(i, c), e.cholesky.Solve(e.cholesky.Forward(c)), 0.0
		for j, p := range penalties {
			square += e.variance * p * z[j] * z[j]
		}
		more := Figures{"std.error.simple": t.StdError, "ml.estimate": notDefined}
		if t.More = &more; plain.Refused == "" {
			more["ml.estimate"] = plain.Terms[i].Estimate
		}
		t.StdError = Number(math.Sqrt(max(0, float64(t.StdError*t.StdError)-square)))
		t.Statistic, t.PValue, t.ConfLow, t.ConfHigh, t.Ratio = notDefined, notDefined, notDefined, notDefined, g.ratio
		if i == 0 {
			t.Estimate += Number(s.unit.center - g.design.middleOffset())
		}
		a.Terms = append(a.Terms, t)
	}
	a.Glance = map[string]Number{"nobs": Number(state.scalar("rows")), "lambda": Number(g.lambda), "df": Number(df)}
	a.Model = g.design.fittedModel(scaleOf[g.ratio], g.outcome, a.Terms)
	return a
}
