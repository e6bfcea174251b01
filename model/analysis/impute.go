package analysis

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"consilium/model/formula"
	"consilium/model/table"
)

// imputed asks a question of all patients, also of those who lack some of its variables. Gaps are filled in m times by chained
// equations (van Buuren, Groothuis-Oudshoorn 2011, Journal of Statistical Software 45(3)). The question is asked of each of the
// m tables, and Rubin's rules make one answer of the m ([rubin]). The same sums serve all m tables.
//
// The models that fill in gaps are fitted to all patients, with their filled-in values (data augmentation: Tanner, Wong 1987,
// Journal of the American Statistical Association 82, 528). Models of the patients who have a value would show the few who lack
// it, beside a sum over all.
type imputed struct {
	inner  Method
	items  []covariate // the question's variables, as models that fill in have them
	m      int
	strata bool // each hospital has an intercept of its own in these models, as in the question
	hides  bool // among hospitals: see mixed
	text   string
	memory *memory
}

const (
	fewestImputations = 2
	mostImputations   = 100
	usualImputations  = 5 // as in R

	sweeps     = 10 // through all variables with gaps
	longSweeps = 20 // where longGaps of the patients lack one
	longGaps   = 1. / 3
	mostGaps   = 1. / 2 // of the patients; beyond, an answer would tell of the model and not of them

	// mostImputedSums keeps a round within a megabyte or two.
	mostImputedSums = 100_000
)

// imputable lists the questions whose coefficients can be pooled.
var imputable = []string{"glm", "lm", "coxph"}

const imputedExample = "pool(with(mice(m = 20, seed = 1), glm(died ~ age + smoker, binomial)))"

var imputedKind = kindSpec{
	Name:     "pool",
	Examples: []string{imputedExample},
	Answers:  "`glm`, `lm` or `coxph` with multiple imputation, pooled by Rubin's rules",
	InR:      "`mice`, `pool`",
	Exact:    "without missing values",
	Near:     "otherwise it differs from R as two seeds do there",
	Refused:  "more than half of the patients lack a variable",
	read:     pool,
	Modes:    modes{modeSums: plus(fixedTerms, optionHospitalStrata, optionStrata, optionOffset, optionPoisson, optionRobust)},
}

// pool reads pool(with(mice(m = 20, seed = 1), glm(…))).
func pool(c call) (*Spec, error) {
	if len(c.Args) != 1 || c.Args[0].Kind != formula.Call || c.Args[0].Text != "with" || len(c.Args[0].Args) != 2 ||
		c.Args[0].Args[0].Text != "mice" {
		return nil, c.Errorf("gaps are filled in as in %s", imputedExample)
	}
	asked := c.Args[0].Args[1]
	kind, _ := c.kinds.named(asked.Text)
	if asked.Kind != formula.Call || !slices.Contains(imputable, asked.Text) {
		return nil, asked.Errorf("%s is not answered from filled-in values: only lm, glm and coxph are, as in %s", asked.Text,
			imputedExample)
	}
	m, err := c.tables(c.Args[0].Args[0])
	if err != nil {
		return nil, err
	}
	a := imputed{m: m, hides: !c.Exact, memory: &memory{}}
	q, err := kind.read(c.inside(asked))
	if err != nil {
		return nil, err
	}
	if n := a.m * q.parameters * q.parameters / 2; n > mostImputedSums {
		return nil, asked.Errorf("%d tables with %d coefficients take %d totals in a step, and %d are allowed: take a smaller m, or leave "+
			"variables out", a.m, q.parameters, n, mostImputedSums)
	}
	if p, ok := q.analysis.(proportionalHazards); ok {
		p.compared = true // no reader sees how good each of the models is
		q.analysis = p
	}
	a.inner, a.text = q.analysis, c.String()
	a.items, a.strata = c.items(q, asked)
	for _, i := range a.items {
		if i.variable != nil {
			q.fills = append(q.fills, i.variable.Name)
		}
	}
	q.needs = slices.DeleteFunc(q.needs, func(name string) bool { return slices.Contains(q.fills, name) })
	q.analysis = a
	return q, nil
}

// tables reads mice(m = 20, seed = 1). The seed is part of the text from which hospitals draw.
func (c call) tables(mice formula.Expr) (m int, err error) {
	for _, e := range mice.Args {
		if e.Kind == formula.Operator && e.Text == "=" {
			e = e.Args[0]
		}
		if e.Text != "m" && e.Text != "seed" {
			return 0, e.Errorf("%s does not belong here: mice takes m, the number of tables, and seed, as in %s", e, imputedExample)
		}
	}
	mice.Args = append([]formula.Expr{{}}, mice.Args...) // options stand behind a formula
	o := options{call: c.inside(mice), example: imputedExample}
	o.number("seed", 0, 0, math.MaxUint32, 1)
	return int(o.number("m", usualImputations, fewestImputations, mostImputations, 1)), o.err
}

// Step counts the missing values and locates the observed ones. Each sweep then takes one sum for each incomplete variable. The
// steps of the question itself come last, for all imputations side by side.
func (a imputed) Step(known State) Step {
	switch {
	case known["gaps"] == nil:
		return Step{Len: len(a.items) + 1 + a.placesLength(), Local: a.gaps, Apply: a.storeMissing}
	case a.refused(known) != "":
		return Step{}
	}

	if e := a.equation(known); e != nil {
		return a.equationStep(known, e)
	}
	return a.analysisStep(known)
}

func (a imputed) storeMissing(known State, sum []float64) (State, error) {
	some := len(a.items) + 1
	if err := counts(sum[:some]); err != nil {
		return nil, err
	}
	return a.begin(known.with("gaps", sum[:some-1]...).with("complete", sum[some-1]).with("places", sum[some:]...)), nil
}

// equationStep fits one imputation model in each of the m imputations.
func (a imputed) equationStep(known State, e *equation) Step {
	return Step{
		Len: a.m * e.length(),
		Local: func(rows *table.Table) []float64 {
			p, parts := a.fill(known, rows), make([][]float64, a.m)
			each(a.m, func(k int) { parts[k] = e.add(p, k) })
			return slices.Concat(parts...)
		},
		Apply: func(known State, sum []float64) (State, error) {
			var fitted []float64
			for part := range slices.Chunk(sum, e.length()) {
				fitted = append(fitted, e.solve(part)...)
			}
			return a.begin(known.with(drawn(known.steps()), fitted...)), nil
		},
	}
}

// analysisStep advances the question in each completed table.
func (a imputed) analysisStep(known State) Step {
	steps := make([]Step, a.tables(known))
	for k := range steps {
		steps[k] = a.inner.Step(known.part(tableName(k))).under(tableName(k))
	}

	all := concat(steps...)
	all.Local = func(rows *table.Table) []float64 {
		p, parts := a.fill(known, rows), make([][]float64, len(steps))
		each(len(parts), func(k int) {
			if steps[k].Len > 0 {
				parts[k] = steps[k].Local(a.table(known, p, rows, k))
			}
		})
		return slices.Concat(parts...)
	}

	return all
}

// tableName is the name under which the question to table k keeps what it knows.
func tableName(k int) string { return KEY("table") + strconv.Itoa(k) }

// tables returns how many tables the question is asked of. Without gaps all m are the same, and one is enough.
func (a imputed) tables(known State) int {
	if total(known["gaps"]) == 0 {
		return 1
	}
	return a.m
}

// refused says why gaps are not filled in. It is empty if they are.
func (a imputed) refused(known State) string {
	for i, n := range known["gaps"] {
		if n > mostGaps*known.one("rows") {
			return fmt.Sprintf("%s is missing for most patients, %v of %v: leave it out", a.items[i].name, n, known.one("rows"))
		}
	}
	for i := range a.items {
		if e := a.equationOf(known, i); known["gaps"][i] > 0 && a.m*e.length() > mostImputedSums {
			return fmt.Sprintf("the model that fills in %s takes %d totals in a step, and %d are allowed: take a smaller m, or join its "+
				"levels", a.items[i].name, a.m*e.length(), mostImputedSums)
		}
	}
	return ""
}

// begin asks the question when all gaps are filled in. It leaves out the sums that say how good the model is, which would be as
// many again.
func (a imputed) begin(known State) State {
	if a.refused(known) != "" || a.equation(known) != nil {
		return known
	}
	for k := range a.tables(known) {
		known = known.join(tableName(k), State{"rows": known["rows"], "strata": known["strata"], "lots": {noLots}})
	}
	return known
}

// drawn names the coefficients of a step.
func drawn(step int) string { return KEY("drawn") + strconv.Itoa(step) }

// steps returns how many models have been fitted.
func (k State) steps() (n int) {
	for k[drawn(n)] != nil {
		n++
	}
	return n
}

func (a imputed) Reveals() string {
	return fmt.Sprintf("How many patients lack each item. Totals from which missing values are filled in; each hospital weighs its "+
		"patients by chance there. %s, and the totals in each step that lead there, for each of %d tables.", strength, a.m)
}

// rounds estimates how many sums it takes. How many variables have gaps is not known in advance.
func (a imputed) rounds() int { return 10 + sweeps*min(len(a.items), usualGaps) }

const usualGaps = 3
