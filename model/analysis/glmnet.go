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
	if family := o.family(); family == "" || family == "gaussian" { // as in R
		asked.Args, read = asked.Args[:min(1, len(asked.Args))], lm
	}
	inner := c.inside(asked)
	inner.compared = true
	q, err := read(inner)
	if err != nil {
		return nil, err
	}
	g := ridge{q.analysis.(regression), o.number("lambda", math.NaN(), 0, 1e6, 0)}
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
	q.analysis = g
	return q, nil
}

// penalties returns twice the cost of each weight's square. The intercept has none. For a number glmnet divides λ by the
// outcome's standard deviation.
func (g ridge) penalties(known State) []float64 {
	lambda, squares := g.lambda, known["squares"]
	if g.linear {
		last := len(squares) - 1
		deviation := math.Sqrt(squares[last] / known.one("rows"))
		lambda, squares = lambda/(deviation*g.scaled(known).unit.spread), squares[:last]
	}
	list := []float64{0}
	for _, square := range squares {
		list = append(list, lambda*square)
	}
	return list
}

func (g ridge) search(known State) objective { return objective{g.names(), g.scaled(known).joint} }

// Step sums the moments and the squares of the columns, and then fits the models without and with the penalty side by side.
func (g ridge) Step(known State) Step {
	switch {
	case known["moments"] == nil:
		return g.regression.Step(known)
	case known["squares"] == nil:
		squares := store("squares", len(g.spans()), func(rows *table.Table) []float64 { return g.squares(known, rows) })
		return squares.then(func(known State) State { return known.join("ridge", State{"weights": known.part("model")["weights"]}) })
	}

	penalised := g.search(known).Step(known.part("ridge"))
	penalised.Apply = func(own State, sum []float64) (State, error) {
		k := len(g.names())
		d := derivativesOf(slices.Clone(sum), k)
		for j, p := range g.penalties(known) {
			w := own["weights"][j]
			d.loss += float64(p*w*w) / 2
			d.first[j] += float64(p * w)
			d.second[cholesky.Triangle(k, j, j)] += p
		}
		return newtonUpdate(own, d), nil
	}

	return concat(g.regression.Step(known), penalised.under("ridge"))
}

// squares returns the sum of squares of each standardised column, and of a numeric outcome.
func (g ridge) squares(known State, rows *table.Table) []float64 {
	x, outcomes, _ := g.scaled(known).patients(rows, len(g.design.columns))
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
func (g ridge) Result(known State) Answer {
	own, s, k := known.part("ridge"), g.scaled(known), len(g.names())
	e := newEstimates(own, g.names(), g.design)
	if e.refused != "" {
		return Answer{Refused: e.refused}
	}
	a := Answer{Note: e.note(g.design)}
	a.noted("Estimates are drawn towards 0. Nobody knows by how much, so there is no p and no interval.")
	plain, penalties, df := g.regression.Result(known), g.penalties(known), float64(k)
	for j, p := range penalties {
		unit := make([]float64, k)
		unit[j] = 1
		u := e.factors.Forward(unit)
		df -= p * cholesky.Dot(u, u)
	}
	if g.linear { // the loss has the penalty in it
		squares := 2 * own.one("loss")
		for j, p := range penalties {
			squares -= p * own["weights"][j] * own["weights"][j]
		}
		e.variance = squares / (known.one("rows") - df)
	}
	for i, c := range s.combinations(k) {
		t, z, square := e.term(i, c), e.factors.Solve(e.factors.Forward(c)), 0.0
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
	a.Glance = map[string]Number{"nobs": Number(known.one("rows")), "lambda": Number(g.lambda), "df": Number(df)}
	a.Model = g.design.model(scaleOf[g.ratio], g.outcome, a.Terms)
	return a
}
