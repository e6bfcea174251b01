package report

import (
	"math"
	"strings"
	"testing"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/analysis/result"
	"consilium/model/table"
)

func p(x float64) *analysis.Number { n := analysis.Number(x); return &n }

var ward = &table.Dictionary{Variables: []table.Variable{{Name: "age", Label: "Age", Unit: "years"}}}

// compare demands a text, and ignores blank lines at its ends.
func compare(t *testing.T, got, want string) {
	t.Helper()
	if got = strings.Trim(got, "\n"); got != strings.Trim(want, "\n") {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestTable1(t *testing.T) {
	a := analysis.Answer{
		Title:    "Table 1",
		Question: "table1(age + sex ~ arm)",
		Rows:     &analysis.Rows{Used: 100, LeftOut: map[string]int{"arm": 2}},
		Table: []analysis.Cell{
			{Variable: "age", Group: "new", N: 37, Missing: 3, Mean: p(61.234), SD: p(9.876), Q1: p(50), Median: p(60.5), Q3: p(71.25)},
			{Variable: "age", Group: "old", N: 60, Mean: p(7), SD: p(0.5), Q1: p(6.5), Median: p(7), Q3: p(8)},
			{Variable: "age", N: 97, Missing: 3, Mean: p(30), SD: p(20), Q1: p(7), Median: p(8), Q3: p(60)},
			{Variable: "sex", Level: "female", Group: "new", N: 2, Percent: p(5)},
			{Variable: "sex", Level: "female", Group: "old", N: 30, Percent: p(50)},
			{Variable: "sex", Level: "female", N: 32, Percent: p(32)},
			{Variable: "sex", Level: "male", Group: "new", N: 38, Percent: p(95)},
			{Variable: "sex", Level: "male", Group: "old", N: 30, Percent: p(50)},
			{Variable: "sex", Level: "male", N: 68, Percent: p(68)},
		},
		Tests: []analysis.Comparison{{Variable: "age", Welch: p(0.0001), ANOVA: p(0.5), SMD: p(-1.234)},
			{Variable: "sex", ChiSq: p(0.0123)}},
	}
	compare(t, Text(a, ward), `
Table 1: table1(age + sex ~ arm)
100 patients. Arm is missing for fewer than 5.

                                        new                old                 all        p     SMD
Age, years, mean (SD)            61.2 (9.9)          7.0 (0.5)         30.0 (20.0)   <0.001   -1.23
  median [quartiles]    60.5 [50.0 to 71.2]   7.0 [6.5 to 8.0]   8.0 [7.0 to 60.0]
  missing                                <5                  0                  <5
sex, n (%)                                                                            0.012       –
  female                                 <5                  …           32 (32.0)
  male                                    …                  …           68 (68.0)

The counts of missing values include any values outside the dictionary's ranges.
`)
	compare(t, strings.TrimPrefix(CSV(a), "\ufeff"), `
variable,level,group,n,missing,percent,mean,sd,q1,median,q3
age,,new,…,<5,,61.234,9.876,50,60.5,71.25
age,,old,60,0,,7,0.5,6.5,7,8
age,,,…,<5,,30,20,7,8,60
sex,female,new,<5,0,,,,,,
sex,female,old,…,0,,,,,,
sex,female,,32,0,32,,,,,
sex,male,new,…,0,,,,,,
sex,male,old,…,0,,,,,,
sex,male,,68,0,68,,,,,
`)
}

// A date is a number of days since 1970 in a table, and is shown as a date.
func TestTable1OfDates(t *testing.T) {
	d := &table.Dictionary{Variables: []table.Variable{{Name: "admitted", Date: true}}}
	compare(t, Text(analysis.Answer{
		Question: "table1(admitted)",
		Table: []analysis.Cell{
			{Variable: "admitted", N: 97, Mean: p(20000.4), SD: p(200), Q1: p(19723), Median: p(20000), Q3: p(20454)},
		},
	}, d), `
table1(admitted)

                                                         all
admitted, mean (SD)                         2024-10-04 (200)
  median [quartiles]   2024-10-04 [2024-01-01 to 2026-01-01]
`)
}

func TestTerms(t *testing.T) {
	nan := analysis.Number(math.NaN())
	a := analysis.Answer{
		Question: "glm(died ~ age, binomial)",
		Note:     "weight has no estimate: it follows from the others.",
		Terms: []analysis.Term{
			{Term: "age", Estimate: 0.05, StdError: 0.01, Statistic: 5, PValue: 1e-6, ConfLow: 0.03, ConfHigh: 0.07, Ratio: "odds"},
			{Term: "weight", Estimate: nan, StdError: nan, Statistic: nan, PValue: nan, ConfLow: nan, ConfHigh: nan, Ratio: "odds"},
		},
		Glance: map[string]analysis.Number{"nobs": 100, "AIC": 123.456, "df.residual": 98},
	}
	compare(t, Text(a, nil), `
glm(died ~ age, binomial)

         odds ratio   95 % interval   estimate   std. error        p
age            1.05    1.03 to 1.07    0.05000       0.0100   <0.001
weight            –               –          –            –        –

AIC 123.46, residual degrees of freedom 98

weight has no estimate: it follows from the others.
`)
	a.Terms = a.Terms[:1]
	a.Terms[0].Term = "=HYPERLINK(1)"
	a.Terms[0].Ratio = ""
	compare(t, CSV(a), "term,estimate,std.error,statistic,p.value,conf.low,conf.high\n'=HYPERLINK(1),0.05,0.01,5,1e-06,0.03,0.07")
}

// TestForeignText checks levels and titles, which come from other hospitals. None changes a terminal. A spreadsheet reads letters
// correctly and computes nothing.
func TestForeignText(t *testing.T) {
	if text := Text(analysis.Answer{Question: "lm(y ~ x)", Title: "red \x1b[31m \u009b \u202e"}, nil); strings.ContainsAny(text,
		"\x1b\u009b\u202e") {
		t.Errorf("%q", text)
	}
	text := words.CSV(grid{{"Zürich", "-2+3", "-2.5", "@SUM(A1)"}})
	if want := "\ufeffZürich,'-2+3,-2.5,'@SUM(A1)\n"; text != want {
		t.Errorf("got %q, want %q", text, want)
	}
	if text, want := words.CSV(grid{{"a"}}), "a\n"; text != want {
		t.Errorf("got %q, want %q", text, want)
	}
}

// TestCurve checks that a curve of many days is shown at round times, with the patients at risk there.
func TestCurve(t *testing.T) {
	a := analysis.Answer{
		Question: "survfit(Surv(days, died) ~ 1)",
		Median:   []analysis.Median{{Strata: "all", Estimate: 300, ConfLow: 250, ConfHigh: analysis.Number(math.NaN())}},
	}
	for day := 7; day <= 420; day += 7 {
		left := analysis.Number(60 - day/7 + 1)
		a.Curve = append(a.Curve, analysis.Point{
			Strata:   "all",
			Time:     analysis.Number(day),
			Risk:     analysis.Count(left),
			Event:    1,
			Estimate: (left - 1) / 60,
			ConfLow:  0.1,
			ConfHigh: 0.9,
		})
	}
	compare(t, Text(a, nil), `
survfit(Surv(days, died) ~ 1)

      time   at risk   survival    95 % interval
all     50        53      0.883   0.100 to 0.900
all    100        46      0.767   0.100 to 0.900
all    150        39      0.650   0.100 to 0.900
all    200        32      0.533   0.100 to 0.900
all    250        25      0.417   0.100 to 0.900
all    300        18      0.300   0.100 to 0.900
all    350        11      0.167   0.100 to 0.900
all    400        <5      0.050   0.100 to 0.900

      median   95 % interval
all      300        250 to –
`)
}

func TestCrosstab(t *testing.T) {
	a := analysis.Answer{
		Question: "table(sex, died)",
		Levels:   [][]string{{"female", "male"}, {"no", "yes"}},
		Counts:   [][]analysis.Count{{20, 30}, {40, 50}},
		Glance:   map[string]analysis.Number{"statistic": 1.234, "parameter": 1, "p.value": 0.0001},
		Fisher:   &result.OddsRatio{Estimate: 2, Conf: []analysis.Number{1, 3}, PValue: 0.5},
	}
	compare(t, Text(a, nil), `
table(sex, died)

         no   yes
female   20    30
male     40    50

Pearson's test: χ² = 1.234, df = 1, p < 0.001.
Fisher's exact test: odds ratio 2.00, 95 % interval 1.00 to 3.00, p = 0.500.
`)
	compare(t, CSV(a), ",no,yes\nfemale,20,30\nmale,40,50")
	compare(t, CSV(analysis.Answer{Refused: "too few patients"}), "refused\ntoo few patients")
	compare(t, Text(analysis.Answer{
		Question: "table(a, b)",
		Refused:  "too few patients",
	}, nil), "table(a, b)\n\nNot answered: too few patients.")
}

func TestQuartilesOfASkewedVariable(t *testing.T) {
	p := func(x analysis.Number) *analysis.Number { return &x }
	a := analysis.Answer{Table: []analysis.Cell{
		{Variable: "troponin", N: 450, Mean: p(0.41), SD: p(2.3), Q1: p(0.006), Median: p(0.018), Q3: p(0.071)},
	}}
	if text := Text(a, nil); !strings.Contains(text, "0.018 [0.006 to 0.071]") || !strings.Contains(text, "0.4 (2.3)") {
		t.Error(text)
	}
}
