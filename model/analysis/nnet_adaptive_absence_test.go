package analysis

import (
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/table"
)

// unequalTables returns hospitals of so many patients.
func unequalTables(patients ...int) (tables []*table.Table) {
	for h, size := range patients {
		tables = append(tables, rangelessTables(uint64(10+h), 4*size, 1)[h])
	}
	return tables
}

// answerWithout returns the answer of a training in which the first hospital misses the sums from one number to another.
func answerWithout(t *testing.T, call string, tables []*table.Table, from, to int) Answer {
	n := privateNetwork(t, rangeless, call, 3, len(tables))
	known := trainWithAbsences(t, n, tables, 1, nil, func(number, hospital int) bool { return hospital == 0 && number >= from && number <= to })
	return n.questions.Answer(known)[0]
}

func TestAdaptiveFiguresDoNotTakeHospitalsToBeEquallyLarge(t *testing.T) {
	long.SkipIfShort(t)
	outside := rangelessTables(2, 16000, 1)[0]
	for _, first := range []int{50, 2000} {
		tables := unequalTables(first, 1000, 1000, 1000)
		checkStatedShare(t, answerWithout(t, adaptiveCalls[2], tables, 15, 99), outside)

		for _, call := range adaptiveCalls[:2] {
			got, want := answerWithout(t, call, tables, 15, 99).Glance, answerWithout(t, call, tables, 0, 0).Glance
			for _, name := range []string{"loss", "accuracy"} {
				if !(math.Abs(float64(got[name]-want[name])) <= 0.03) {
					t.Errorf("%s without %d patients states the %s %v, want about %v", call, first, name, got[name], want[name])
				}
			}
		}
	}
}

func TestAnySumToleratesTheAbsenceOfMostPatients(t *testing.T) {
	long.SkipIfShort(t)
	tables, outside := unequalTables(2400, 500, 500, 500), rangelessTables(2, 16000, 1)[0]
	for _, call := range []string{adaptiveCalls[0], adaptiveCalls[4]} {
		want, _ := squaredError(answerWithout(t, call, tables, 0, 0).Model, outside)
		absences := [][2]int{{1, 12}}
		for number := 1; number <= 12; number++ {
			absences = append(absences, [2]int{number, number})
		}

		for _, away := range absences {
			a := answerWithout(t, call, tables, away[0], away[1])
			if got, _ := squaredError(a.Model, outside); !(got <= 1.02*want) {
				t.Errorf("%s without them in sums %v has a squared error of %v, want about %v", call, away, got, want)
			}
			if spread := a.Network.SD[0]; !(math.Abs(float64(a.Rows.Used)-3900) <= 200) || !(math.Abs(spread-8) <= 2) || a.Model.Hospitals != 4 {
				t.Errorf("%s without them in sums %v has %d patients at %d hospitals and a spread of %v, want about 3,900, 4 and 8", call, away,
					a.Rows.Used, a.Model.Hospitals, spread)
			}
		}
	}
}

func TestAnAdaptiveModelOutlastsItsDominantHospital(t *testing.T) {
	long.SkipIfShort(t)
	tables, outside := unequalTables(3000, 60, 60, 60), rangelessTables(2, 16000, 1)[0]
	for _, call := range adaptiveCalls[:3] {
		want, _ := squaredError(answerWithout(t, call, tables, 0, 0).Model, outside)
		for _, away := range [][2]int{{11, 21}, {22, 99}} {
			a := answerWithout(t, call, tables, away[0], away[1])
			if got, _ := squaredError(a.Model, outside); !(got <= 1.04*want) {
				t.Errorf("%s without it in sums %v has a squared error of %v, want about %v", call, away, got, want)
			}

			isStated := a.Glance["loss"]+a.Glance["within"] > 0
			if missesCheck := away[1] == 99; isStated == missesCheck || strings.Contains(a.Note, "was not measured") != missesCheck {
				t.Errorf("%s without it in sums %v states %v and %q, want figures only if it was in the check", call, away, a.Glance, a.Note)
			}
		}
	}
}

// A patient's influence on each of ten independent rows is a tenth of that on a single one. Taking out more would flatten the model.
func TestTheCheckLeavesOutPatientsAndNotRows(t *testing.T) {
	long.SkipIfShort(t)
	d := labDictionary(t)
	random := rand.New(rand.NewPCG(1, 2))
	cohort := labCohort{sd: 0.6, mean: -1}
	var tables []*table.Table
	for range 4 {
		rows := cohort.draw(d, random, 2500)
		rows.Repeats = true
		for row := range rows.Rows {
			rows.Subjects = append(rows.Subjects, uint64(row/10))
		}
		tables = append(tables, rows)
	}

	n := privateNetwork(t, d, labCall, 8, 4)
	known := trainWithNoise(t, n, tables, 1, nil)
	outside := cohort.draw(d, random, 20_000)
	slope := calibrationSlope(n.questions.Answer(known)[0].Model.Predict(outside), outside.Columns["died"])
	if !(math.Abs(slope-1) <= 0.2) {
		t.Errorf("the calibration slope is %.2f, want about 1", slope)
	}

	f, err := n.questions[0].network().Adaptive.Load(n.state(known))
	require.NoError(t, err)
	if !(math.Abs(f.Patients()-1000) <= 30) {
		t.Errorf("it has counted %v, want about 1,000 patients", f.Patients())
	}
}
