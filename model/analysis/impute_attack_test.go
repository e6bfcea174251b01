package analysis

import (
	"math"
	"testing"

	"consilium/internal/test/long"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/glm"
	"consilium/model/analysis/internal/impute"
	"consilium/model/analysis/internal/num"
	"consilium/model/cholesky"
	"consilium/model/table"
)

// One patient lacks a variable. All that differs between the tables is what was filled in for him, times his own values: so the
// slope of one total against another over the tables is his age. The tables are perturbed, so that the guesses have nothing to do
// with the patients. The break imputations-unperturbed shows that the attack would succeed otherwise.
func TestNobodyIsReadFromFilledInValues(t *testing.T) {
	for lacks, text := range map[string]string{ // age is column 0, and what was filled in column 1
		"bmi": "pool(with(mice(m = 8), lm(hba1c ~ age + bmi + sex)))", "arm": "pool(with(mice(m = 8), lm(hba1c ~ age + arm + sex)))",
	} {
		follows := guessAges(t, lacks, func(tables []*table.Table) float64 {
			q := question(t, text, Context{Dictionary: ward})
			return ageFromTables(learn(t, q, tables), q.spec.Method.(impute.ChainedEquations), 1)
		})
		if !(math.Abs(follows) <= 0.5) {
			t.Errorf("%s is missing: guesses follow the patients' ages by %v", lacks, follows)
		}
	}
}

// guessAges tells how far guesses follow the ages of patients who lack something, each alone: 1 if they are right, 0 if they know nothing.
func guessAges(t *testing.T, lacks string, guess func([]*table.Table) float64) float64 {
	t.Helper()
	var ages, guesses []float64
	for i := range 16 {
		tables := gappy(func(int, int) bool { return false })
		tables[i%3].Columns[lacks][i] = math.NaN()
		if age := guess(tables); !math.IsNaN(age) { // all draws of a level can be the same
			ages = append(ages, tables[i%3].Columns["age"][i])
			guesses = append(guesses, age)
		}
	}
	return slope(ages, guesses)
}

// ageFromTables takes the sums of products back to the variables' own scales.
func ageFromTables(known Known, a impute.ChainedEquations, column int) float64 {
	var filled, times []float64 // the total of the column, and of it times age
	for k := range a.M {
		own := engine.State(known).Part(impute.ImputationKey(k))
		columns := a.Inner.(glm.Regression).Scaled(own).Columns
		second := own.Part("model")["second"]
		n := own.Scalar("rows")
		entry := func(i, j int) float64 { return second[cholesky.Triangle(len(columns)+1, min(i, j), max(i, j))] }
		age := columns[0]
		c := columns[column]
		filled = append(filled, n*c.Center+c.Spread*entry(0, 1+column))
		times = append(times, n*c.Center*age.Center+c.Center*age.Spread*entry(0, 1)+age.Center*c.Spread*entry(0, 1+column)+
			c.Spread*age.Spread*entry(1, 1+column))
	}
	return slope(filled, times)
}

func slope(x, y []float64) float64 {
	n := float64(len(x))
	var with, square float64
	for i := range x {
		with += (x[i] - num.Sum(x)/n) * (y[i] - num.Sum(y)/n)
		square += (x[i] - num.Sum(x)/n) * (x[i] - num.Sum(x)/n)
	}
	return with / square
}

// The same over the sums that fit the models, of which there are ten times as many.
func TestNobodyIsReadWhileGapsAreFilled(t *testing.T) {
	long.SkipIfShort(t)

	follows := guessAges(t, "bmi", func(tables []*table.Table) float64 {
		q := question(t, "pool(with(mice(m = 8), lm(hba1c ~ age + bmi + sex)))", Context{Dictionary: ward})
		a := q.spec.Method.(impute.ChainedEquations)
		var filled []float64
		var times []float64
		known := learnSeen(t, q, tables, func(known Known, sum []float64) {
			if known["gaps"] == nil || a.NextModel(engine.State(known)) == nil {
				return
			}
			e := a.NextModel(engine.State(known))
			for k := range a.M { // columns are 1, hba1c, age, sex and the BMI
				part := sum[k*e.Length():]
				filled = append(filled, part[cholesky.Triangle(e.Width()+1, 0, e.Width())])
				times = append(times, part[cholesky.Triangle(e.Width()+1, 2, e.Width())])
			}
		})
		if len(filled) != impute.Sweeps*a.M {
			t.Fatalf("%d sums", len(filled))
		}
		age := a.Locations(engine.State(known))[1]
		return age.Center + age.Spread*slope(filled, times)
	})
	if !(math.Abs(follows) <= 0.5) {
		t.Errorf("guesses follow the patients' ages by %v", follows)
	}
}

// learnSeen is learn for somebody who looks at each sum.
func learnSeen(t testing.TB, q *Question, tables []*table.Table, see func(Known, []float64)) Known {
	t.Helper()
	known := Known{}
	for q.Next(known) > 0 {
		sum := make([]float64, q.Next(known))
		for _, rows := range tables {
			for i, x := range q.Add(known, rows) {
				sum[i] += x
			}
		}
		see(known, sum)
		var err error
		if known, err = q.Take(known, sum); err != nil {
			t.Fatal(err)
		}
	}
	return known
}
