package describe

import (
	"math"
	"slices"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/analysis/result"
)

// twoSample is a Table 1 of one number in two groups, with one of the classical tests. It reveals the same sums.
type twoSample struct {
	Table1
	byRanks  bool // Wilcoxon's rank sum test, and else the t test
	pooled   bool // the t test assumes equal variances
	corrects bool // the rank sum test has a continuity correction
}

var TTestKind = rcall.Kind{
	Name:     "t.test",
	Examples: []string{"t.test(bmi ~ sex)"},
	Answers:  "Welch's t test, or Student's with `var.equal = TRUE`; the difference of means with its confidence interval",
	InR:      "`t.test`",
	Exact:    "all",
	Refused:  "there are not two groups",
	Results:  Table1Kind.Results,
	Modes:    rcall.Modes{rcall.ModeSums: nil, rcall.ModeCoefficients: nil, rcall.ModeAnswer: nil},
	Read:     func(c rcall.Call) (*engine.Spec, error) { return readTwoSample(c, "var.equal") },
}

var WilcoxKind = rcall.Kind{
	Name:     "wilcox.test",
	Examples: []string{"wilcox.test(bmi ~ sex)"},
	Answers:  "Wilcoxon's rank sum test",
	InR:      "`wilcox.test` with `exact = FALSE`",
	Exact:    "the groups' sizes",
	Near:     "the test, whose ranks come from intervals of 10 patients",
	Refused:  "there are not two groups",
	Results:  Table1Kind.Results,
	Modes:    TTestKind.Modes,
	Read:     func(c rcall.Call) (*engine.Spec, error) { return readTwoSample(c, "correct") },
}

// readTwoSample reads t.test(y ~ group) or wilcox.test(y ~ group), which has one option.
func readTwoSample(c rcall.Call, option string) (*engine.Spec, error) {
	o := rcall.Options{Call: c, Example: c.Text + "(bmi ~ sex)"}
	left, right, err := c.Formula(o.Example, option)
	if err != nil {
		return nil, err
	}
	if _, err := c.Numeric(left); err != nil {
		return nil, err
	}

	t := twoSample{byRanks: option == "correct"}
	_, given := o.Value(option)
	// option is var.equal, which is FALSE by default, or correct, which is TRUE. Each test reads only its own field.
	t.pooled = o.Flag(option)
	t.corrects = o.Flag(option) || !given
	if o.Err != nil {
		return nil, o.Err
	}

	c.Args = c.Args[:1]
	spec, err := table1(c)
	if err != nil {
		return nil, err
	}

	t.Table1 = spec.Method.(Table1)
	// More than two levels are accepted where some may prove empty: in a sparse category, or in one of the dictionary, which is spec.By.
	// Result checks that two have patients.
	if len(t.Variables) != 1 || len(t.By.Levels) > 2 && !t.sparseGroups && spec.By == nil {
		return nil, right.Errorf("%s compares one numeric variable between two groups, as in %s", c.Text, o.Example)
	}
	spec.Method = t

	return spec, nil
}

// Result adds the test to the table.
func (t twoSample) Result(state engine.State) result.Answer {
	a := t.Table1.Result(state)
	shown := t.disclosable(state)
	if shown.By == nil || len(shown.Variables) == 0 {
		return result.Answer{Refused: "the groups cannot be compared. " + a.Note}
	}

	all := shown.samples(shown.sums(state), 0)
	groups := withPatients(all)
	switch {
	case len(groups) != 2 || groups[0].N < 2 || groups[1].N < 2:
		return result.Answer{Refused: "the test needs two groups of " + shown.By.Name + " with patients: choose them with subset = …, " +
			"or ask table1"}
	case pooledMoments(groups).Variance < 1e-20*groups[0].Mean*groups[0].Mean || pooledMoments(groups).Variance == 0:
		// A standard deviation below 10⁻¹⁰ of the mean is rounding error.
		return result.Answer{Refused: shown.Variables[0].Name + " is the same in all patients"}
	case t.byRanks:
		a.TwoSample = t.wilcoxon(shown.rankTest(state).rankSumsOf(state, 0), slices.Index(all, groups[0]), groups[0].N, groups[1].N)
	default:
		a.TwoSample = t.tTest(groups[0], groups[1])
	}

	if t.byRanks {
		engine.AddNote(&a, "The test is approximate: ranks come from intervals of about 10 patients.")
	}
	a.Tests = nil

	return a
}

// tTest is the t test (Student 1908, Biometrika 6, 1; Welch 1947, Biometrika 34, 28).
func (t twoSample) tTest(x, y SampleMoments) *result.TwoSample {
	vx := x.Variance / x.N
	vy := y.Variance / y.N
	method := "Welch's t test"
	variance := vx + vy
	df := (vx + vy) * (vx + vy) / (vx*vx/(x.N-1) + vy*vy/(y.N-1))
	if t.pooled {
		method = "Student's t test"
		df = x.N + y.N - 2
		variance = ((x.N-1)*x.Variance + (y.N-1)*y.Variance) / df * (1/x.N + 1/y.N)
	}

	d := fit.NewTerm("", "", x.Mean-y.Mean, math.Sqrt(variance), df)
	parameter := result.Number(df)
	return &result.TwoSample{
		Method:    method,
		Statistic: d.Statistic,
		PValue:    d.PValue,
		DF:        &parameter,
		Estimate:  &d.Estimate,
		ConfLow:   &d.ConfLow,
		ConfHigh:  &d.ConfHigh,
	}
}

// wilcoxon is the normal approximation of Wilcoxon's test, with the variance of the midranks (1945, Biometrics Bulletin 1, 80). first
// is the index of the group that has n1 patients.
func (t twoSample) wilcoxon(ranks rankSums, first int, n1, n2 float64) *result.TwoSample {
	// The summed ranks were divided by n.
	n := n1 + n2
	total := n * num.Sum(ranks.byGroup)
	squares := n * n * ranks.squares
	variance := n1 * n2 / (n * (n - 1)) * (squares - total*total/n)

	// The first group's rank sum minus its expectation. Adding n1·n2/2 gives R's W, which is a multiple of ½.
	difference := n*ranks.byGroup[first] - n1*total/n
	distance := math.Abs(difference)
	method := "Wilcoxon's rank sum test"
	if t.corrects {
		distance = max(0, distance-0.5)
		method += " with continuity correction"
	}

	return &result.TwoSample{
		Method:    method,
		Statistic: result.Number(math.Round(2*(difference+n1*n2/2)) / 2),
		PValue:    result.Number(fit.NormalTwoSided(distance / math.Sqrt(variance))),
	}
}
