package impute

import (
	"math"
	"slices"

	"consilium/model/analysis/internal/cox"
	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/formula"
	"consilium/model/table"
)

// covariate is a variable of the imputation models.
type covariate struct {
	name     string
	variable *table.Variable                   // nil for a computed covariate, which is never missing
	compute  func(rows *table.Table) []float64 // the values of a computed covariate
	levels   int                               // of a category, else 0
	to, from func(float64) float64             // of a number: the scale on which it is drawn from a normal distribution, and back
	whole    bool                              // a count
	span     design.Span                       // on that scale
}

// scalesOf maps the function that a formula applies to a number to the scale on which it is imputed, and the inverse: a number in
// log() is drawn as a logarithm.
var scalesOf = map[string][2]func(float64) float64{
	"":     {func(x float64) float64 { return x }, func(x float64) float64 { return x }},
	"log":  {math.Log, math.Exp},
	"sqrt": {math.Sqrt, func(x float64) float64 { return x * x }},
	// A count is imputed as its square root, which stabilises the variance.
	"count": {math.Sqrt, func(x float64) float64 { return math.Round(x * x) }},
}

// readCovariates returns the variables of a question, and whether it has strata(hospital). Survival times and events are never
// imputed: patients who lack them are left out. The imputation models contain the event and the Nelson–Aalen cumulative hazard
// instead of the time (White, Royston 2009, Statistics in Medicine 28, 1982).
func readCovariates(c rcall.Call, spec *engine.Spec, asked formula.Expr) (items []covariate, strata bool) {
	needs := spec.Needs
	if p, ok := spec.Method.(cox.Model); ok {
		needs = p.Design.Variables()
		// A cumulative hazard has no declared range. Its span of 0 to 10 only scales the sums that find its centre and spread.
		items = append(items, covariate{name: p.Event.Name, levels: 2, compute: func(rows *table.Table) []float64 {
			return rows.Columns[p.Event.Name]
		}}, covariate{name: "hazard", to: scalesOf[""][0], span: design.SpanOf(0, 10), compute: p.NelsonAalen})
	}

	// Find the scale of each number from its use in the formula. The outcome of a Poisson regression is a count.
	applied := map[string]string{}
	var look func(e formula.Expr)
	look = func(e formula.Expr) {
		switch {
		case e.Kind == formula.Call && len(e.Args) == 1 && design.Functions[e.Text] != nil:
			applied[e.Args[0].Text] = e.Text
		case e.Kind == formula.Call && e.Text == "strata":
			strata = true
		case e.Kind == formula.Name && e.Text == "poisson" && asked.Args[0].Args[0].Kind == formula.Name:
			applied[asked.Args[0].Args[0].Text] = "count"
		}
		for _, part := range e.Args {
			look(part)
		}
	}

	look(asked)
	for _, name := range needs {
		if !slices.ContainsFunc(items, func(i covariate) bool { return i.name == name }) {
			v := c.LookUp(name)
			scale := applied[name]
			// The scale is usable only if it is defined for every value: the range is in its domain, or values outside count as missing.
			if v.Range[0] <= 0 && !slices.Contains(c.Positive, name) && (scale == "log" || v.Range[0] < 0) {
				scale = "" // the function is part of a derived variable
			}
			items = append(items, itemOf(v, scale))
		}
	}

	return items, strata
}

// itemOf returns a variable as a covariate, with a key of scalesOf if it is a number.
func itemOf(v *table.Variable, scale string) covariate {
	i := covariate{name: v.Name, variable: v, levels: len(v.Levels)}
	if v.Levels == nil && v.Range == [2]float64{0, 1} && v.Step == 1 { // binary
		i.levels = 2
	}
	if i.levels == 0 {
		i.to = scalesOf[scale][0]
		i.from = scalesOf[scale][1]
		i.whole = scale == "count"
		i.span = design.SpanOf(i.to(rcall.DefinedFrom(v, scale)), i.to(v.Range[1]))
	}
	return i
}
