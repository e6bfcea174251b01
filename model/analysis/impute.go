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
	inner  Analysis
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

var imputedKind = Kind{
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
func pool(c call) (*Question, error) {
	if len(c.Args) != 1 || c.Args[0].Kind != formula.Call || c.Args[0].Text != "with" || len(c.Args[0].Args) != 2 ||
		c.Args[0].Args[0].Text != "mice" {
		return nil, c.Errorf("gaps are filled in as in %s", imputedExample)
	}
	asked := c.Args[0].Args[1]
	kind, _ := KindNamed(asked.Text)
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

// Next asks how many patients lack each variable, and where its values are. Then each sweep takes a sum for each variable with
// gaps. The sums of the question come last.
func (a imputed) Next(known Known) (length int) {
	switch {
	case known["gaps"] == nil:
		return len(a.items) + 1 + a.placesLength()
	case a.refused(known) != "":
		return 0
	}
	if e := a.equation(known); e != nil {
		return a.m * e.length()
	}
	for k := range a.tables(known) {
		length += a.inner.Next(known.part(tableName(k)))
	}
	return length
}

// tableName is the name under which the question to table k keeps what it knows.
func tableName(k int) string { return "table" + strconv.Itoa(k) }

// tables returns how many tables the question is asked of. Without gaps all m are the same, and one is enough.
func (a imputed) tables(known Known) int {
	if total(known["gaps"]) == 0 {
		return 1
	}
	return a.m
}

// refused says why gaps are not filled in. It is empty if they are.
func (a imputed) refused(known Known) string {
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

func (a imputed) Add(known Known, rows *table.Table) (part []float64) {
	if known["gaps"] == nil {
		return a.gaps(rows)
	}
	p := a.fill(known, rows)
	if e := a.equation(known); e != nil {
		parts := make([][]float64, a.m)
		each(a.m, func(k int) { parts[k] = e.add(p, k) })
		return slices.Concat(parts...)
	}
	parts := make([][]float64, a.tables(known))
	each(len(parts), func(k int) {
		if own := known.part(tableName(k)); a.inner.Next(own) > 0 {
			parts[k] = a.inner.Add(own, a.table(known, p, rows, k))
		}
	})
	return slices.Concat(parts...)
}

// Take fits the models, and then leads each of the m questions on.
func (a imputed) Take(known Known, sum []float64) (Known, error) {
	if known["gaps"] == nil {
		some := len(a.items) + 1
		if err := counts(sum[:some]); err != nil {
			return nil, err
		}
		known = known.with("gaps", sum[:some-1]...).with("complete", sum[some-1]).with("places", sum[some:]...)
		return a.begin(known), nil
	}
	if e := a.equation(known); e != nil {
		var fitted []float64
		for part := range slices.Chunk(sum, e.length()) {
			fitted = append(fitted, e.solve(part)...)
		}
		return a.begin(known.with(drawn(known.steps()), fitted...)), nil
	}
	next := known
	for k := range a.tables(known) {
		own := known.part(tableName(k))
		n := a.inner.Next(own)
		if n == 0 {
			continue
		}
		own, err := a.inner.Take(own, sum[:n])
		if err != nil {
			return nil, err
		}
		next, sum = next.join(tableName(k), own), sum[n:]
	}
	return next, nil
}

// begin asks the question when all gaps are filled in. It leaves out the sums that say how good the model is, which would be as
// many again.
func (a imputed) begin(known Known) Known {
	if a.refused(known) != "" || a.equation(known) != nil {
		return known
	}
	for k := range a.tables(known) {
		known = known.join(tableName(k), Known{"rows": known["rows"], "strata": known["strata"], "lots": {noLots}})
	}
	return known
}

// drawn names the coefficients of a step.
func drawn(step int) string { return "drawn" + strconv.Itoa(step) }

// steps returns how many models have been fitted.
func (k Known) steps() (n int) {
	for k[drawn(n)] != nil {
		n++
	}
	return n
}

func (a imputed) Opens() string {
	return fmt.Sprintf("How many patients lack each item. Totals from which missing values are filled in; each hospital weighs its "+
		"patients by chance there. %s, and the totals in each step that lead there, for each of %d tables.", strength, a.m)
}

// rounds estimates how many sums it takes. How many variables have gaps is not known in advance.
func (a imputed) rounds() int { return 10 + sweeps*min(len(a.items), usualGaps) }

const usualGaps = 3
