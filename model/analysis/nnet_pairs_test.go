package analysis

import (
	"math"
	"reflect"
	"slices"
	"testing"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/mat"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis/internal/num"
	"consilium/model/optimiser"
	"consilium/model/table"
)

// These tests compute what a member can learn from the ordinary sums of one or two studies with the call of --outcome. Most show a limit
// that docs/design/leaks.md states.

func outcomeCall(arguments string) string {
	return "nnet(" + arguments + ", decay = 1, missing = 'typical', simplify = TRUE, optimiser = 'carried-lbfgs')"
}

// fromZero is a call whose regression begins with one risk for all, so that its first gradient is easy to solve.
func fromZero(arguments string) string {
	return "nnet(" + arguments + ", decay = 1, missing = 'typical', simplify = TRUE)"
}

// trainWithout is trainSmokers with the last hospital away in one round, or in none for 0. It also returns what that hospital would have
// added. The sums are in fixed point, and the trace names only the models of steps.
func trainWithout(t *testing.T, call string, tables []*table.Table, missed int) (run trace, secret []float64) {
	t.Helper()
	all := Together{question(t, call, Context{Dictionary: smokersDictionary})}.Cached(tables...)

	known := Known{}
	for all.Next(known) > 0 {
		round := all.TrainingRound(known)
		models, spare := all.Networks(known)
		present := []int{1, 2, 3, 4, 5}
		if voters := all.Voters(known); voters != nil {
			present = voters
		} else if round > 0 && round == missed {
			present = present[:4]
			secret = all.Add(optimiser.CarryAt(known, 5), tables[4])
			if spare < 1 {
				t.Fatalf("%s: no hospital may be absent", call)
			}
		}

		sum := make([]float64, all.Next(known))
		for _, h := range present {
			encoded, err := Encode(all.Add(optimiser.CarryAt(known, h), tables[h-1]))
			require.NoError(t, err)
			floats.Add(sum, Decode(encoded))
		}
		if round > 0 {
			run.steps = append(run.steps, sum)
			run.weights = append(run.weights, known["0/weights"])
			run.models = append(run.models, models...)
		}

		var err error
		known, err = all.TakeOver(known, sum, present)
		require.NoError(t, err)
	}

	if run.answer = all.Answer(known)[0]; run.answer.Network == nil {
		t.Fatalf("%s is refused: %s", call, run.answer.Refused)
	}
	return run, secret
}

func trainWithAll(t *testing.T, call string, tables []*table.Table) trace {
	t.Helper()
	run, _ := trainWithout(t, call, tables, 0)
	return run
}

// gradientIn returns the part of a step's sum between its two counts and its four figures on the test patients.
func gradientIn(step []float64) []float64 { return step[2 : len(step)-4] }

func relativeMiss(estimate, truth []float64) float64 {
	return floats.Distance(estimate, truth, 2) / floats.Norm(truth, 2)
}

// sharesModel reports whether the guard against differencing would hold any round of two trainings to one set of hospitals.
func (run trace) sharesModel(other trace) bool {
	return slices.ContainsFunc(run.models, func(name string) bool { return slices.Contains(other.models, name) })
}

// total returns the sum of a column over the training patients.
func (run trace) total(column int) float64 { return run.steps[0][1] * run.answer.Network.Mean[column] }

// totalOfEvents is total for the patients with the event. A logistic regression begins with one risk for all, so its first gradient has it.
func (run trace) totalOfEvents(column int) float64 {
	n := run.answer.Network
	return float64(run.answer.Glance["nevent.observed"])*n.Mean[column] - gradientIn(run.steps[0])[1+column]*n.SD[column]
}

func TestTheGuardRecognisesOtherCallsForTheSameTraining(t *testing.T) {
	for _, c := range []struct {
		tables []*table.Table
		a, b   string
	}{
		{fewForTraining(6), "died ~ age + stage", "died ~ age + stage, hidden = 8"},
		{smokers(nil), "died ~ .", "died == 'yes' ~ ."},
		{smokers(nil), "died ~ .", "died ~ . - dose - dialysis"},
		{smokers(nil), "died ~ ., hidden = 8", "died ~ . - dose - dialysis, hidden = 8"},
	} {
		a, _ := trainWithout(t, outcomeCall(c.a), c.tables, 4)
		b, _ := trainWithout(t, outcomeCall(c.b), c.tables, 4)
		if a.models == nil || !slices.Equal(a.models, b.models) || !reflect.DeepEqual(a.steps, b.steps) {
			t.Errorf("%s has other models or sums than %s", c.a, c.b)
		}
	}
}

func TestEquivalentRegressionsRevealAnAbsenteesGradientExactly(t *testing.T) {
	long.SkipIfShort(t)

	tables := smokers(func(_, _ int, p patient) { p["dialysis"] = 0 })
	run, secret := trainWithout(t, fromZero("died ~ age + pressure"), tables, 3)

	for model, translate := range map[string]func(g []float64) []float64{
		"died == 'no' ~ age + pressure":    func(g []float64) []float64 { return num.Multiple(-1, g) },
		"died ~ age + pressure + dialysis": func(g []float64) []float64 { return g[:3] },
		"died ~ pressure + age":            func(g []float64) []float64 { return []float64{g[0], g[2], g[1]} },
	} {
		other := trainWithAll(t, fromZero(model), tables)
		estimate := num.Subtract(translate(gradientIn(other.steps[2])), gradientIn(run.steps[2]))
		if miss := relativeMiss(estimate, gradientIn(secret)); run.sharesModel(other) || !(miss < 1e-9) {
			t.Errorf("%s: the error is %.2g, want none, and no model that the guard recognises", model, miss)
		}
	}
}

// Near its optimum L-BFGS hardly moves, so the previous sum is as good as one at the same model.
func TestALateAbsenceRevealsAGradientAlmostExactly(t *testing.T) {
	for _, died := range []float64{0, 1} {
		tables := smokers(func(hospital, row int, p patient) {
			if hospital == 4 {
				p["ever"] = num.Indicator(row == 0)
			}
		})
		tables[4].Columns["died"][0] = died

		call := outcomeCall("died ~ ever + age + pressure + stage")
		last := len(trainWithAll(t, call, tables).steps)
		run, secret := trainWithout(t, call, tables, last)
		estimate := num.Subtract(run.steps[last-2], run.steps[last-1])

		miss := relativeMiss(gradientIn(estimate), gradientIn(secret))
		t.Logf("in round %d, the last, the error is %.1g", last, miss)
		if !(miss < 1e-3) || !floats.EqualApprox(estimate[len(secret)-4:], secret[len(secret)-4:], 1e-3) {
			t.Errorf("got %v, want the gradient and the test figures in %v", estimate, secret)
		}

		// The hospital has one smoker, so the gradient of that indicator is that patient's risk minus the outcome.
		n := run.answer.Network
		residual := gradientIn(estimate)[1]*n.SD[0] + gradientIn(estimate)[0]*n.Mean[0]
		if want := run.answer.Model.Predict(tables[4])[0] - died; !(math.Abs(residual-want) < 0.01) {
			t.Errorf("the sums give the residual %v for the hospital's only smoker, want %v", residual, want)
		}
	}
}

// Both events are common, and so are their complements. No rule looks at the patients who have neither.
func TestTwoEventsOfAnOutcomeRevealTheRowOfARareThird(t *testing.T) {
	tables := withLonePatient(func(p patient) { p["smoking"] = 2 })
	never := trainWithAll(t, fromZero("smoking == 'never' ~ age + pressure"), tables)
	former := trainWithAll(t, fromZero("smoking == 'former' ~ age + pressure"), tables)

	for column, name := range never.answer.Network.Columns {
		got := never.total(column) - never.totalOfEvents(column) - former.totalOfEvents(column)
		requireClose(t, []float64{got}, tables[0].Columns[name][:1])
	}
}

// The patient returns even though neither model has the column. The comparison with earlier studies gets to see that.
func TestSubtractingAColumnRevealsTheRowThatItHadExcluded(t *testing.T) {
	tables := withLonePatient(func(p patient) { p["dialysis"] = table.Invalid() })

	var ages, patients []float64
	for row := range tables[0].Rows {
		tables[0].Patients = append(tables[0].Patients, uint64(row))
	}
	for _, call := range []string{outcomeCall("died ~ ."), outcomeCall("died ~ . - dialysis")} {
		ages = append(ages, trainWithAll(t, call, tables).total(0))
		used := Together{question(t, call, Context{Dictionary: smokersDictionary})}.Used(tables[0])
		patients = append(patients, float64(len(used[0][0].Patients)))
	}
	requireClose(t, []float64{ages[1] - ages[0], patients[1] - patients[0]}, []float64{77, 1})
}

// The two studies have the same patients, so the comparison with earlier studies has nothing to find.
func TestTwoFillsRevealTheOutcomeOfThePatientWithAGap(t *testing.T) {
	for _, died := range []float64{0, 1} {
		tables := withLonePatient(func(p patient) { p["pressure"], p["died"] = math.NaN(), died })
		typical := trainWithAll(t, fromZero("died ~ pressure"), tables)
		fill := func(run trace) float64 { return run.answer.Model.Network.Columns[0].Mean }

		// In another unit, the mean is rounded to another value.
		const unit = 7.5
		other := trainWithAll(t, fromZero("died ~ I(pressure/7.5)"), tables)
		got := (unit*other.totalOfEvents(0) - typical.totalOfEvents(0)) / (unit*fill(other) - fill(typical))
		if !(math.Abs(got-died) < 1e-6) {
			t.Errorf("the sums give the outcome %v, want %v", got, died)
		}
	}
}

// The pressure here is a total of two other inputs, which only a filled row contradicts. In that direction each gradient is a multiple of
// one patient's residual, and the few rounds of L-BFGS give enough equations for the row.
func TestAFilledNumberThatContradictsOtherInputsRevealsARow(t *testing.T) {
	tables := smokers(func(_, _ int, p patient) { p["pressure"] = p["age"] + p["days"] })
	victim := tables[0].Columns
	victim["pressure"][0] = math.NaN()

	run := trainWithAll(t, outcomeCall("died ~ pressure + age + days + ever"), tables)
	n := run.answer.Network
	excess := run.total(0) - run.total(1) - run.total(2)

	var scores []float64
	for _, step := range run.steps {
		g := gradientIn(step)
		unscaled := func(column int) float64 { return g[1+column]*n.SD[column] + g[0]*n.Mean[column] }
		residual := (unscaled(0) - unscaled(1) - unscaled(2)) / excess

		died := num.Indicator(residual < 0)
		requireClose(t, []float64{died}, victim["died"][:1])
		scores = append(scores, math.Log((residual+died)/(1-residual-died)))
	}

	var row mat.VecDense
	require.NoError(t, row.SolveVec(mat.NewDense(len(scores), 5, slices.Concat(run.weights...)), mat.NewVecDense(len(scores), scores)))
	for column, name := range map[int]string{1: "age", 2: "days", 3: "ever"} {
		if got := row.AtVec(1+column)*n.SD[column] + n.Mean[column]; !(math.Abs(got-victim[name][0]) < 0.01) {
			t.Errorf("%d gradients give %s = %v, want %v", len(scores), name, got, victim[name][0])
		}
	}
}
