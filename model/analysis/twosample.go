package analysis

import (
	"math"
	"slices"
)

// twoSample is a Table 1 of one number in two groups, with one of the classical tests. It reveals the same sums.
type twoSample struct {
	tableOne
	byRanks  bool // Wilcoxon's rank sum test, and else the t test
	pooled   bool // the t test assumes equal variances
	corrects bool // the rank sum test has a continuity correction
}

// TwoSample is the result of t.test or wilcox.test.
type TwoSample struct {
	Method    string `json:"method"`
	Statistic Number `json:"statistic"` // t, or W
	PValue    Number `json:"p.value"`

	// Of the t test: its degrees of freedom, and the mean of the first group less that of the second, with its confidence interval.
	DF       *Number `json:"parameter,omitempty"`
	Estimate *Number `json:"estimate,omitempty"`
	ConfLow  *Number `json:"conf.low,omitempty"`
	ConfHigh *Number `json:"conf.high,omitempty"`
}

var tTestKind = kindSpec{
	Name:     "t.test",
	Examples: []string{"t.test(bmi ~ sex)"},
	Answers:  "Welch's t test, or Student's with `var.equal = TRUE`; the difference of means with its confidence interval",
	InR:      "`t.test`",
	Exact:    "all",
	Refused:  "there are not two groups",
	Results:  table1Kind.Results,
	Modes:    modes{modeSums: nil, modeCoefficients: nil, modeAnswer: nil},
	read:     func(c call) (*Spec, error) { return readTwoSample(c, "var.equal") },
}

var wilcoxKind = kindSpec{
	Name:     "wilcox.test",
	Examples: []string{"wilcox.test(bmi ~ sex)"},
	Answers:  "Wilcoxon's rank sum test",
	InR:      "`wilcox.test` with `exact = FALSE`",
	Exact:    "in `demo --ask`",
	Near:     "in a study, where ranks come from intervals of 10 patients",
	Refused:  "there are not two groups",
	Results:  table1Kind.Results,
	Modes:    tTestKind.Modes,
	read:     func(c call) (*Spec, error) { return readTwoSample(c, "correct") },
}

// readTwoSample reads t.test(y ~ group) or wilcox.test(y ~ group), which has one option.
func readTwoSample(c call, option string) (*Spec, error) {
	o := options{call: c, example: c.Text + "(bmi ~ sex)"}
	left, right, err := c.formula(o.example, option)
	if err != nil {
		return nil, err
	}
	if _, err := c.numeric(left); err != nil {
		return nil, err
	}

	t := twoSample{byRanks: option == "correct"}
	_, given := o.value(option)
	t.pooled, t.corrects = o.flag(option), o.flag(option) || !given
	if o.err != nil {
		return nil, o.err
	}

	c.Args = c.Args[:1]
	spec, err := table1(c)
	if err != nil {
		return nil, err
	}

	t.tableOne = spec.method.(tableOne)
	if len(t.variables) != 1 || len(t.by.Levels) > 2 && !t.sparse && spec.by == nil {
		return nil, right.Errorf("%s compares one number in two groups, as in %s", c.Text, o.example)
	}
	spec.method = t

	return spec, nil
}

// Result adds the test to the table.
func (t twoSample) Result(state State) Answer {
	a, b := t.tableOne.Result(state), t.disclosable(state)
	if b.by == nil || len(b.variables) == 0 {
		return Answer{Refused: "the groups cannot be compared. " + a.Note}
	}

	all := b.samples(state, 0)
	groups := withPatients(all)
	switch {
	case len(groups) != 2 || groups[0].n < 2 || groups[1].n < 2:
		return Answer{Refused: "the test needs two groups of " + b.by.Name + " with patients: choose them with subset = …, " +
			"or ask table1"}
	case pooledMoments(groups).variance < 1e-20*groups[0].mean*groups[0].mean || pooledMoments(groups).variance == 0:
		return Answer{Refused: b.variables[0].Name + " is the same in all patients"}
	case t.byRanks:
		a.TwoSample = t.rankSum(state["ranks"], slices.Index(all, groups[0]), groups[0].n, groups[1].n)
	default:
		a.TwoSample = t.means(groups[0], groups[1])
	}

	if t.byRanks && !t.exact {
		addNote(&a, "The test is approximate: ranks come from intervals of about 10 patients.")
	} else if t.byRanks && max(groups[0].n, groups[1].n) < 50 {
		addNote(&a, "The p value is the normal approximation, where R has the exact distribution unless there are ties.")
	}
	a.Tests = nil

	return a
}

// means is the t test (Student 1908, Biometrika 6, 1; Welch 1947, Biometrika 34, 28).
func (t twoSample) means(x, y sampleMoments) *TwoSample {
	vx, vy := x.variance/x.n, y.variance/y.n
	method, variance, df := "Welch's t test", vx+vy, (vx+vy)*(vx+vy)/(vx*vx/(x.n-1)+vy*vy/(y.n-1))
	if t.pooled {
		method, df = "Student's t test", x.n+y.n-2
		variance = ((x.n-1)*x.variance + (y.n-1)*y.variance) / df * (1/x.n + 1/y.n)
	}

	d, parameter := newTerm("", "", x.mean-y.mean, math.Sqrt(variance), df), Number(df)
	return &TwoSample{method, d.Statistic, d.PValue, &parameter, &d.Estimate, &d.ConfLow, &d.ConfHigh}
}

// rankSum is the normal approximation of Wilcoxon's test, with the variance of the midranks (1945, Biometrics Bulletin 1, 80). The
// sums are those of [rankTest], in which a rank is a share of all patients.
func (t twoSample) rankSum(sums []float64, first int, n1, n2 float64) *TwoSample {
	n, last := n1+n2, len(sums)-1
	all, squares := n*sumOf(sums[:last]), n*n*sums[last]
	variance := n1 * n2 / (n * (n - 1)) * (squares - all*all/n)

	difference := n*sums[first] - n1*all/n
	distance, method := math.Abs(difference), "Wilcoxon's rank sum test"
	if t.corrects {
		distance, method = max(0, distance-0.5), method+" with continuity correction"
	}

	return &TwoSample{
		Method:    method,
		Statistic: Number(math.Round(2*(difference+n1*n2/2)) / 2),
		PValue:    Number(normalTwoSided(distance / math.Sqrt(variance))),
	}
}

// withPatients leaves out empty groups.
func withPatients(samples []sampleMoments) []sampleMoments {
	return slices.DeleteFunc(slices.Clone(samples), func(s sampleMoments) bool { return s.n == 0 })
}
