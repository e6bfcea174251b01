package formula

import (
	"strings"
	"testing"
)

func TestParse(t *testing.T) {
	for in, want := range map[string]string{
		"readmitted ~ age + sex + hba1c":                           "(readmitted ~ ((age + sex) + hba1c))",
		"Surv(days, died) ~ age + sex*arm + strata(hospital)":      "(Surv(days, died) ~ ((age + (sex * arm)) + strata(hospital)))",
		"y ~ log(crp) + age:sex":                                   "(y ~ (log(crp) + (age : sex)))",
		"visits ~ age + offset(log(months))":                       "(visits ~ (age + offset(log(months))))",
		"age >= 18 and type == 'Typ 2' or not smoker != \"never\"": "(((age >= 18) and (type == 'Typ 2')) or (not (smoker != 'never')))",
		"weight / (height/100)^2":                                  "(weight / ((height / 100) ^ 2))",
		"-Größe^2*2.5e-1 + .5":                                     "(((- (Größe ^ 2)) * 2.5e-1) + .5)",
		"2^3^2 - 1 - 1":                                            "(((2 ^ (3 ^ 2)) - 1) - 1)",
		"2^-x + 1":                                                 "((2 ^ (- x)) + 1)",
		"glm(visits ~ age, family = poisson)":                      "glm((visits ~ age), (family = poisson))",
		"nnet(y ~ x, hidden = c(8, 4))":                            "nnet((y ~ x), (hidden = c(8, 4)))",
		"`Größe (m)` * 100":                                        "(`Größe (m)` * 100)",
		"`not`\n== \"it's\"":                                       "(`not` == \"it's\")",
		"(a < b) == (c < d)":                                       "((a < b) == (c < d))",
		"f()":                                                      "f()",
		"a and b or c and d":                                       "((a and b) or (c and d))",
		"s5.ltg + x_1":                                             "(s5.ltg + x_1)",
		"table1(age + sex ~ arm)":                                  "table1(((age + sex) ~ arm))",
		"age >= 18 and age < 65":                                   "((age >= 18) and (age < 65))",
		"coxph(Surv(days, died) ~ age + sex + arm + hba1c + " +
			"strata(hospital))": "coxph((Surv(days, died) ~ ((((age + sex) + arm) + hba1c) + strata(hospital))))",
	} {
		e, err := Parse(in)
		if err != nil || e.String() != want {
			t.Errorf("%s: %v, %v", in, e, err)
		}
	}
}

func TestParseErrors(t *testing.T) {
	for in, want := range map[string]string{
		"":                             "column 1: the expression ends",
		"y ~ age +":                    "column 10: the expression ends",
		"y ~ (age":                     `column 9: ")" is missing`,
		"y ~ age sex":                  `column 9: "sex" does not belong here`,
		"größe == 'a":                  "column 10: the quote ' is not closed",
		"f(,)":                         `column 3: expected a name, a number or a string before ","`,
		"f(a,)":                        "column 5: an argument is missing after the comma",
		"a = = 1":                      `column 5: expected a name, a number or a string before "="`,
		"18 <= age < 65":               "column 11: compare two at a time, as in 18 <= age and age < 65",
		"a ; b":                        `column 3: ";" is not known here: write ,`,
		"1e999":                        "column 1: 1e999 is too large",
		"2,5 * x":                      `column 2: "," does not belong here`,
		"a §":                          `column 3: "§" is not known here`,
		strings.Repeat("(", Longest):   "column 10001: the expression ends",
		strings.Repeat("a", Longest+1): "the expression has 10001 characters",
		"a\xff":                        "the text is not UTF-8",
	} {
		if _, err := Parse(in); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%.20q: %v, want %s", in, err, want)
		}
	}
}

// FuzzParse checks that the text of a parsed expression is parsed as the same one, and that it can be evaluated without rows.
func FuzzParse(f *testing.F) {
	for _, s := range []string{"glm(y ~ age + sex*arm, binomial)", "not a == 'b' or -x^2 >= .5", "`a b`(1, \"'\")", "((a))", "a < b < c"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		e, err := Parse(text)
		if err != nil {
			return
		}
		columns := map[string]Column{}
		for i, name := range e.Names() {
			columns[name] = []Column{{}, {Levels: Truth}, {Levels: []string{"1", "b"}}}[i%3]
		}
		_, _ = e.Evaluate(0, columns)
		written := e.String()
		if len(written) > Longest {
			return
		}
		again, err := Parse(written)
		if err != nil || again.String() != written {
			t.Fatalf("%q is written %q and read as %q, %v", text, written, again, err)
		}
	})
}
