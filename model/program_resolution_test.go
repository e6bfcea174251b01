package model

import (
	"math"
	"testing"

	"consilium/internal/test/require"
)

// stays returns three hospitals whose label is about 2 + age/20, with a residual standard deviation near 1.
func stays(task *Task) []Split {
	rows := askedOf(task, 90, func(i int, row []float64, y *float64) {
		row[1] = flagged(i%3 == 1)
		row[2] = flagged(i%3 == 2)
		*y = 2 + row[0]/20 + float64(i*7919%13-6)/4
	})
	hospital := Split{Train: rows, Test: rows}
	return []Split{hospital, hospital, hospital}
}

// labelWithin returns a least-squares fit whose label is declared within ±bound.
func labelWithin(t *testing.T, bound float64) (*Program, []Split) {
	task := numberTask(t)
	task.Label.Min = -bound
	task.Label.Max = bound
	return newProgram(t, Plan{Task: task, Trainer: "newton", Evaluate: true}), stays(task)
}

func TestAWideRangeOfTheLabelGivesNoErrorOfZero(t *testing.T) {
	fit := func(bound float64) State {
		p, hospitals := labelWithin(t, bound)
		states := runFixedPoint(t, p, hospitals, nil)
		return states[len(states)-1]
	}

	want := fit(10)
	for _, bound := range []float64{1e2, 1e3, 1e4, 1e5, 1e6, 1e7} {
		got := fit(bound)
		for j, se := range want.Fit.StandardErrors {
			if !(math.Abs(got.Fit.StandardErrors[j]/se-1) <= 0.002) {
				t.Errorf("±%g: standard error %d is %v, want %v", bound, j, got.Fit.StandardErrors[j], se)
			}
		}

		switch mse := got.Metrics.MSE; {
		case mse == nil && bound <= 1e3:
			t.Errorf("±%g: the MSE is withheld, want %v", bound, *want.Metrics.MSE)
		case mse != nil && !(math.Abs(*mse / *want.Metrics.MSE - 1) <= 0.05):
			t.Errorf("±%g: the MSE is %v, want %v or none", bound, *mse, *want.Metrics.MSE)
		}
	}
}

func TestAConstantLabelKeepsItsErrorOfZero(t *testing.T) {
	task := numberTask(t)
	p := newProgram(t, Plan{Task: task, Trainer: "newton", Evaluate: true, SmallestGroup: SmallestGroup})
	hospitals := stays(task) // they share their rows
	for i := range hospitals[0].Train.Y {
		hospitals[0].Train.Y[i] = 2
	}

	states := runFixedPoint(t, p, hospitals, nil)
	if m := states[len(states)-1].Metrics; m.MSE == nil || *m.MSE != 0 || m.MAE == nil || m.R2 != nil {
		t.Errorf("the metrics are %+v, want errors of 0 and no R²", m)
	}
}

func TestALabelThatRoundingHidesIsNamed(t *testing.T) {
	p, hospitals := labelWithin(t, 1e10)
	s, err := firstSum(t, p, hospitals...)
	require.NoError(t, err)

	_, err = p.Apply(s, must[[]float64](t)(p.Update(s, hospitals[0].Train, nil)))
	checkError(t, err, `apply sum: round 1, train: column "ill": `+errWideRange.Error())
}

func TestAFeatureThatRoundingHidesIsNamed(t *testing.T) {
	task := numberTask(t)
	task.Features[0].Min = -1e9
	task.Features[0].Max = 1e9
	p := newProgram(t, Plan{Task: task, Trainer: "newton", SmallestGroup: SmallestGroup})

	_, err := firstSum(t, p, stays(task)...)
	checkError(t, err, `apply sum: round 0, standardise: column "age": `+errWideRange.Error())

	_, err = firstSum(t, p.Unlimited(), stays(task)[:2]...)
	checkError(t, err, `apply sum: round 0, standardise: column "age": `+errWideRange.Error())
}

func TestALargeMeanDoesNotMakeAFitExact(t *testing.T) {
	task := numberTask(t)
	task.Label.Min = -1e7
	task.Label.Max = 1e7
	p := newProgram(t, Plan{Task: task, Trainer: "newton", SmallestGroup: SmallestGroup})
	hospitals := stays(task)
	for i, y := range hospitals[0].Train.Y {
		hospitals[0].Train.Y[i] = 2000 + y/10
	}

	s, err := firstSum(t, p, hospitals...)
	require.NoError(t, err)
	_, err = p.Apply(s, must[[]float64](t)(p.Update(s, hospitals[0].Train, nil)))
	checkError(t, err, `apply sum: round 1, train: column "ill": `+errWideRange.Error())
}

func TestAFeatureMayVaryOnlyAmongTheTestRowsOfARehearsal(t *testing.T) {
	task := numberTask(t)
	p := newProgram(t, Plan{Task: task, SmallestGroup: SmallestGroup}).Unlimited()
	hospital := Split{
		Train: askedOf(task, 60, func(_ int, row []float64, _ *float64) { row[0] = 50 }),
		Test:  askedOf(task, 30, func(i int, row []float64, _ *float64) { row[0] = 50 + flagged(i == 0) }),
	}

	_, err := firstSum(t, p, hospital, hospital, hospital)
	require.NoError(t, err)
}
