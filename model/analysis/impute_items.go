package analysis

import (
	"math"
	"slices"

	"consilium/model/formula"
	"consilium/model/table"
)

// covariate is a variable as the models see it that fill in gaps.
type covariate struct {
	name     string
	variable *table.Variable                   // nil for what is computed, and never missing
	compute  func(rows *table.Table) []float64 // then
	levels   int                               // of a category, else 0
	to, from func(float64) float64             // of a number: the scale on which it is drawn from a normal distribution, and back
	whole    bool                              // a count
	span     span                              // on that scale
}

// scalesOf numbers are given by the function that a formula applies: a number in log() is drawn as a logarithm.
var scalesOf = map[string][2]func(float64) float64{
	"":     {func(x float64) float64 { return x }, func(x float64) float64 { return x }},
	"log":  {math.Log, math.Exp},
	"sqrt": {math.Sqrt, func(x float64) float64 { return x * x }},
	// A count is drawn as its root, whose spread hardly depends on the mean.
	"count": {math.Sqrt, func(x float64) float64 { return math.Round(x * x) }},
}

// readCovariates returns the variables of a question, and whether it has strata(hospital). Times and events are never filled in:
// patients who lack them are left out. The models contain the event, and instead of the time the cumulative hazard until then
// (White, Royston 2009, Statistics in Medicine 28, 1982).
func readCovariates(c call, spec *Spec, asked formula.Expr) (items []covariate, strata bool) {
	needs := spec.needs
	if p, ok := spec.method.(coxModel); ok {
		needs = p.design.variables()
		items = append(items, covariate{name: p.event.Name, levels: 2, compute: func(rows *table.Table) []float64 {
			return rows.Columns[p.event.Name]
		}}, covariate{name: "hazard", to: scalesOf[""][0], span: spanOf(0, 10), compute: p.nelsonAalen})
	}
	applied := map[string]string{}
	var look func(e formula.Expr)
	look = func(e formula.Expr) {
		switch {
		case e.Kind == formula.Call && len(e.Args) == 1 && functions[e.Text] != nil:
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
			v, scale := c.lookUp(name), applied[name]
			if v.Range[0] <= 0 && !slices.Contains(c.positive, name) && (scale == "log" || v.Range[0] < 0) {
				scale = "" // the function is part of a derived variable
			}
			items = append(items, itemOf(v, scale))
		}
	}
	return items, strata
}

func itemOf(v *table.Variable, scale string) covariate {
	i := covariate{name: v.Name, variable: v, levels: len(v.Levels)}
	if v.Levels == nil && v.Range == [2]float64{0, 1} && v.Step == 1 { // a yes or no
		i.levels = 2
	}
	if i.levels == 0 {
		i.to, i.from, i.whole = scalesOf[scale][0], scalesOf[scale][1], scale == "count"
		i.span = spanOf(i.to(definedFrom(v, scale)), i.to(v.Range[1]))
	}
	return i
}

// nelsonAalen returns the cumulative hazard of this hospital at the end of each patient's observation (Nelson, Aalen).
func (l survOutcome) nelsonAalen(rows *table.Table) []float64 {
	ends, begins := rows.Columns[l.exit.Name], make([]float64, rows.Rows)
	for i := range begins {
		begins[i] = math.Inf(-1)
	}
	if l.entry != nil {
		begins = rows.Columns[l.entry.Name]
	}
	to, from := slices.Sorted(slices.Values(ends)), slices.Sorted(slices.Values(begins))
	var events, sums []float64 // times, and the hazard until then
	for i, happened := range rows.Columns[l.event.Name] {
		if happened == 1 {
			events = append(events, ends[i])
		}
	}
	slices.Sort(events)
	hazard := 0.
	for _, time := range events {
		ended, _ := slices.BinarySearch(to, time)
		begun, _ := slices.BinarySearch(from, time)
		hazard += 1 / float64(begun-ended)
		sums = append(sums, hazard)
	}
	until := func(time float64) float64 {
		if n, _ := slices.BinarySearch(events, math.Nextafter(time, math.Inf(1))); n > 0 {
			return sums[n-1]
		}
		return 0
	}
	hazards := make([]float64, rows.Rows)
	for i := range hazards {
		hazards[i] = until(ends[i]) - until(begins[i])
	}
	return hazards
}
