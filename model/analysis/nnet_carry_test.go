package analysis

import (
	"errors"
	"slices"
	"testing"

	"gonum.org/v1/gonum/floats"

	"consilium/model/analysis/internal/engine"
	"consilium/model/optimiser"
	"consilium/model/table"
)

// unlikeHospitals returns four tables, in the last of which most patients have died.
func unlikeHospitals() []*table.Table {
	tables := append(invented(), invented()[0])
	for row := range 50 {
		tables[3].Columns["died"][row] = 1
	}
	return tables
}

// trainUntil trains a network without the fourth hospital from round leaves on. It returns the state before round until, or the last.
func trainUntil(t *testing.T, call string, carries bool, leaves, until int) (Together, Known) {
	all := Together{question(t, call, Context{Dictionary: ward, Carry: carries})}
	tables := unlikeHospitals()
	hospitals := []int{1, 2, 3, 4}

	known := Known{}
	for all.Next(known) > 0 && all.TrainingRound(known) != until {
		if all.TrainingRound(known) == leaves {
			hospitals = hospitals[:3]
		}
		known, _ = sumOver(t, all, known, tables, hospitals...)
	}
	return all, known
}

const never = -1

func TestWithNobodyAwayCarryingChangesNothing(t *testing.T) {
	for _, call := range []string{
		"nnet(died ~ age + sex, hidden = 2, rounds = 20, decay = 0.1)",
		"nnet(died ~ age + sex, hidden = 2, patience = 1)",
		"nnet(bmi ~ age, hidden = c(2, 2), rounds = 20, rate = 0.1, test = 0)",
		"nnet(pain ~ age, hidden = 2, rounds = 20)",
		"nnet(Surv(days, died) ~ age, hidden = 2, rounds = 20)",
	} {
		all, carried := trainUntil(t, call, true, never, never)
		_, plain := trainUntil(t, call, false, never, never)
		if !all.CanCarry() || plain["0/weights"] == nil || len(carried) != len(plain) {
			t.Errorf("%s: the last state is %v, want the keys of %v", call, carried, plain)
		}
		for key, want := range plain {
			if !floats.EqualApprox(carried[key], want, 1e-8) {
				t.Errorf("%s: %s is %v, want %v", call, key, carried[key], want)
			}
		}
	}
}

func TestACarriedGradientKeepsANetworkOnCourse(t *testing.T) {
	const call = `nnet(died ~ age + sex, hidden = 2, rounds = 50, rate = 0.1, best = "loss")`
	_, complete := trainUntil(t, call, false, never, never)
	deviation := func(carries bool) float64 {
		_, known := trainUntil(t, call, carries, 45, never)
		return floats.Distance(known["0/weights"], complete["0/weights"], 2)
	}

	if with, without := deviation(true), deviation(false); !(with < without/3) {
		t.Errorf("an absence moves the weights by %v, want less than a third of the %v without carrying", with, without)
	}
}

func TestACarryingNetworkRefusesWhatWouldCountTwice(t *testing.T) {
	all, known := trainUntil(t, "nnet(died ~ age, hidden = 2, test = 0)", true, never, 3)
	rows := unlikeHospitals()[0]
	if _, err := Encode(all.Add(known, rows)); err == nil {
		t.Error("the part of an unnamed hospital can be sent")
	}

	sum := all.Add(optimiser.CarryAt(known, 1), rows)
	if _, err := all.Take(known, sum); !errors.Is(err, engine.ErrBadSum) {
		t.Errorf("a sum over unnamed hospitals: %v", err)
	}
	sum[len(sum)-1] = -1e6
	if _, err := all.TakeOver(known, sum, []int{1}); !errors.Is(err, engine.ErrBadSum) {
		t.Errorf("a sum of a negative number of rows: %v", err)
	}
}

// A study may be stopped during a vote, while the step waits in the state.
func TestForgettingLeavesNoCopyOfTheCarriedTotal(t *testing.T) {
	all, known := trainUntil(t, "nnet(died ~ age, hidden = 2)", true, never, 5)
	known, _ = sumOver(t, all, known, unlikeHospitals(), 1, 2, 3)
	if all.Voters(known) == nil {
		t.Fatal("no vote follows the dropout")
	}

	for key, values := range optimiser.ForgetCarried(known) {
		if slices.Contains(values, known["0/carried total"][0]) {
			t.Errorf("%s still has the carried total", key)
		}
	}
}
