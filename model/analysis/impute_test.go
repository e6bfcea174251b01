package analysis

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/impute"
	"consilium/model/disclosure"
	"consilium/model/table"
)

func TestImputationIsRefusedInWords(t *testing.T) {
	for text, want := range map[string]string{
		"pool(glm(died ~ age, binomial))":                                    "column 1: write multiple imputation as in pool(",
		"pool(with(mice(m = 20), nnet(died ~ age)))":                         "column 25: nnet is not supported with multiple imputation",
		"pool(with(mice(m = 20), table1(age ~ arm)))":                        "column 25: table1 is not supported",
		"pool(with(mice(m = 20), survfit(Surv(days, died) ~ arm)))":          "column 25: survfit is not supported",
		"pool(with(mice(m = 1), lm(bmi ~ age)))":                             "column 20: m must be a whole number from 2 to 100, got 1",
		"pool(with(mice(m = 2.5), lm(bmi ~ age)))":                           "column 20: m must be a whole number",
		"pool(with(mice(ridge = 5), lm(bmi ~ age)))":                         "column 16: ridge does not belong here",
		"pool(with(mice(method = 'pmm'), lm(bmi ~ age)))":                    "column 16: method = \"pmm\" is not offered",
		"pool(with(mice(m = 5), lm(bmi ~ aeg)))":                             `column 33: unknown variable "aeg"; did you mean "age"?`,
		"pool(with(mice(m = 99), lm(bmi ~ age*pain*smoker*arm*sex*weight)))": "column 25: 99 imputations with 192 coefficients need",
	} {
		if _, err := Ask(text, Context{Dictionary: ward}); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
	if _, err := Ask(impute.Kind.Examples[0], Context{Dictionary: ward, Coefficients: true}); err == nil ||
		!strings.Contains(err.Error(), "coefficients") {
		t.Errorf("with coefficients alone: %v", err)
	}
	tables := gappy(func(h, i int) bool { return i%5 < 3 })
	if a := ask(t, question(t, imputedBMI, Context{Dictionary: ward}), tables)[0]; a.Terms != nil ||
		a.Refused != "bmi is missing for most patients, 108 of 180: leave it out" {
		t.Errorf("%+v", a)
	}
}

// An imputation model needs residual degrees of freedom, and the answer says how it differs from R's default.
func TestImputationOfFewPatients(t *testing.T) {
	answer := func(patients int) Answer {
		tables := gappy(func(_, i int) bool { return i < 2 })
		for h, rows := range tables {
			tables[h] = rows.Select(func(i int) bool { return i < patients })
		}
		const text = "pool(with(mice(m = 2), lm(hba1c ~ age + bmi + sex + weight + days + months)))"
		return ask(t, unlimited(t, text, Context{Dictionary: ward}), tables)[0]
	}

	if a := answer(7); !strings.Contains(a.Refused, "too few patients have bmi for its imputation model, which needs 17") {
		t.Errorf("15 observed values are refused with %q", a.Refused)
	}
	if a := answer(8); a.Refused != "" || !strings.Contains(a.Note, "predictive mean matching") || !strings.Contains(a.Note, "m = 20") {
		t.Errorf("18 observed values: refused with %q, and the note is %q", a.Refused, a.Note)
	}
}

const imputedBMI = "pool(with(mice(m = 4, seed = 1), lm(hba1c ~ age + bmi + sex)))"

// gappy are three hospitals where some patients lack their BMI.
func gappy(lacks func(h, i int) bool) []*table.Table {
	tables := invented()
	for h, t := range tables {
		t.Secrets = disclosure.Secrets{Key: fmt.Append(nil, "hospital", h)}
		for i := range t.Rows {
			t.Patients = append(t.Patients, uint64(100*h+i))
			if lacks(h, i) {
				t.Columns["bmi"][i] = math.NaN()
			}
		}
	}
	return tables
}

// TestImputationIsTheSameAgain: a question has one answer, whether a hospital computes on, starts again in the middle, or is asked
// something older. Another seed, another table and other secrets have other answers.
func TestImputationIsTheSameAgain(t *testing.T) {
	some := func(_, i int) bool { return i%7 == 0 }
	ask1 := func(text string, tables []*table.Table) Answer {
		return ask(t, question(t, text, Context{Dictionary: ward}), tables)[0]
	}
	first := ask1(imputedBMI, gappy(some))
	if first.Refused != "" || first.Filled["bmi"] != 27 || first.Complete != 153 || !reflect.DeepEqual(fields(t, first),
		fields(t, ask1(imputedBMI, gappy(some)))) {
		t.Errorf("%+v", first)
	}
	other := gappy(some)
	other[1].Secrets.Key = []byte("other")
	fewer := gappy(some)
	fewer[1].Patients[0]++
	for name, a := range map[string]Answer{"seed": ask1(strings.Replace(imputedBMI, "seed = 1", "seed = 2", 1), gappy(some)),
		"secrets": ask1(imputedBMI, other), "patient": ask1(imputedBMI, fewer)} {
		if a.Refused != "" || a.Terms[2].Estimate == first.Terms[2].Estimate {
			t.Errorf("another %s has the same answer: %+v", name, a)
		}
	}

	tables := gappy(some)
	kept := question(t, imputedBMI, Context{Dictionary: ward})
	states := []Known{{}}
	for known := states[0]; kept.Next(known) > 0; states = append(states, known) {
		sum := make([]float64, kept.Next(known))
		for _, rows := range tables {
			for i, x := range kept.Add(known, rows) {
				sum[i] += x
			}
		}
		var err error
		if known, err = kept.Take(known, sum); err != nil {
			t.Fatal(err)
		}
	}
	for i := range states[:len(states)-1] {
		at := len(states) - 2 - i // backwards, so that each is older than what the question has in mind
		again := question(t, imputedBMI, Context{Dictionary: ward})
		if !slices.Equal(kept.Add(states[at], tables[0]), again.Add(states[at], tables[0])) {
			t.Fatalf("after %d of %d sums a hospital that starts again has another part", at, len(states)-1)
		}
	}
}

func TestAnImputationOfNothingIsThePlainFit(t *testing.T) {
	tables := gappy(func(int, int) bool { return false })
	got := ask(t, question(t, imputedBMI, Context{Dictionary: ward}), tables)[0]
	want := ask(t, question(t, "lm(hba1c ~ age + bmi + sex)", Context{Dictionary: ward}), tables)[0]
	for i, term := range want.Terms {
		if d := math.Abs(float64((got.Terms[i].Estimate - term.Estimate) / term.StdError)); !(d <= 1e-9) {
			t.Errorf("got %+v, want %+v", got.Terms[i], term)
		}
	}
}

// TestImputationBesideOddGaps: a hospital that lacks a variable, an outcome that some lack, a level that one hospital has, and nobody
// who lacks anything are all answered.
func TestImputationBesideOddGaps(t *testing.T) {
	long.SkipIfShort(t)

	for name, lacks := range map[string]func(h, i int) bool{
		"one hospital": func(h, _ int) bool { return h == 0 }, "one patient": func(h, i int) bool { return h == 1 && i == 3 },
		"nobody": func(int, int) bool { return false },
	} {
		for _, text := range []string{
			imputedBMI, "pool(with(mice(m = 4), lm(bmi ~ age + smoker + strata(hospital))))",
			"pool(with(mice(m = 4), glm(visits ~ bmi + offset(log(months)), poisson)))",
			"pool(with(mice(m = 4), coxph(Surv(days, died) ~ age + log(bmi) + strata(hospital))))",
			"pool(with(mice(m = 4), glm(died ~ bmi + smoker + strata(hospital), binomial)))",
		} {
			tables := gappy(lacks)
			if name == "one hospital" { // three others have it
				tables = append(tables, gappy(func(int, int) bool { return false })[1])
				tables[3].Secrets.Key = []byte("fourth")
			}
			for i := range 12 {
				tables[2].Columns["smoker"][5*i] = math.NaN()
			}
			a := ask(t, question(t, text, Context{Dictionary: ward}), tables)[0]
			for _, x := range a.Terms {
				if !(math.Abs(float64(x.Estimate)) < 100) || !(x.StdError > 0) || !((*x.More)["fmi"] >= 0 && (*x.More)["fmi"] < 1) {
					t.Errorf("%s, %s lacks it: %+v %+v", text, name, x, *x.More)
				}
			}
			if a.Refused != "" || a.Terms == nil || a.Glance["nobs"] != Number(60*len(tables)) {
				t.Errorf("%s, %s lacks it: %+v", text, name, a)
			}
		}
	}
}

// TestImputationHasTheSameBits: what is known after given sums is the same on every processor, as in TestSameBits.
func TestImputationHasTheSameBits(t *testing.T) {
	tables := gappy(func(_, i int) bool { return i%7 == 0 })
	for i := range 12 {
		tables[i%3].Columns["smoker"][4*i] = math.NaN()
	}
	q := question(t, "pool(with(mice(m = 3), lm(hba1c ~ age + bmi + smoker)))", Context{Dictionary: ward})
	known := Known{}
	for q.Next(known) > 0 {
		sum := make([]float64, q.Next(known))
		for _, rows := range tables {
			for i, x := range q.Add(known, rows) {
				sum[i] += x
			}
		}
		for i, x := range sum {
			sum[i] = math.Round(x*(1<<20)) / (1 << 20)
		}
		var err error
		if known, err = q.Take(known, sum); err != nil {
			t.Fatal(err)
		}
	}
	coefficients := Known{}
	for step := range impute.FittedModels(engine.State(known)) {
		coefficients[impute.ModelKey(step)] = known[impute.ModelKey(step)]
	}
	b, err := coefficients.MarshalBinary()
	if err != nil || len(coefficients) != 2*impute.Sweeps {
		t.Fatal(len(coefficients), err)
	}
	hash := sha256.Sum256(b)
	if got, want := hex.EncodeToString(hash[:8]), "604877e5ff6dcd64"; got != want {
		t.Errorf("what is known has the hash %s, want %s", got, want)
	}
}
