package analysis

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
)

// The attacks in this file decide what a tolerant network replaces a value by. Each succeeds against the obvious alternative, and fails
// against the table as it is read.

func tolerating(arguments string) string {
	return "nnet(" + arguments + ", missing = 'typical', simplify = TRUE, tolerant = TRUE)"
}

// readTolerantly exports some tables, with an unknown text for each invalid value, and reads them under a dictionary.
func readTolerantly(t *testing.T, tables []*table.Table, d *table.Dictionary, tolerance table.Tolerance) (read []*table.Table) {
	t.Helper()
	for _, rows := range tables {
		text := "patient_id"
		for _, v := range d.Variables {
			text += "," + v.Name
		}
		for row := range rows.Rows {
			text += fmt.Sprint("\nP", 100+row)
			for _, v := range d.Variables {
				switch x := rows.Columns[v.Name][row]; {
				case table.IsInvalid(x):
					text += ",unassessable"
				case v.Levels != nil:
					text += "," + v.Levels[int(x)]
				default:
					text += fmt.Sprint(",", x)
				}
			}
		}

		own, report, err := table.Read([]byte(text), &table.Mapping{Options: table.Options{Tolerance: &tolerance}}, d)
		require.NoError(t, err)
		require.NoError(t, report.Err())
		own.HeldBack = rows.HeldBack
		read = append(read, own)
	}
	return read
}

// withRange returns the smokers' dictionary with another range for one variable.
func withRange(name string, low, high float64) *table.Dictionary {
	d := &table.Dictionary{Variables: slices.Clone(smokersDictionary.Variables)}
	d.Find(name).Range = [2]float64{low, high}
	return d
}

func TestALevelForUnknownTextsWouldRevealARow(t *testing.T) {
	// A fifth of the patients have an unknown text in two inputs, and one more patient has it in the first alone.
	withUnknown := func(smoking, stage float64) []*table.Table {
		return smokers(func(hospital, row int, p patient) {
			p["smoking"] = min(1, p["smoking"])
			p["stage"] = min(1, p["stage"])
			if row%5 == 1 {
				p["smoking"], p["stage"] = smoking, stage
			}
			if hospital == 0 && row == 0 {
				p["smoking"], p["age"] = smoking, 77
			}
		})
	}
	call := tolerating("days ~ age + smoking + stage, rounds = 30, test = 0")

	// The third levels stand for "other". Both are common, so the rule on groups accepts them.
	products := crossProducts(t, trainSmokers(t, call, withUnknown(2, 2), undisturbed))
	if age := products.At(0, 2) - products.At(0, 4); !(math.Abs(age-77) < 0.01) {
		t.Errorf("with a level for unknown texts the sums give the age %v, want 77", age)
	}

	call = tolerating("days ~ age + smoking + stage, rounds = 3, test = 0, optimiser = 'carried-lbfgs'") // Adam would amplify rounding errors
	read := readTolerantly(t, withUnknown(table.Invalid(), table.Invalid()), smokersDictionary, table.Tolerance{Outcome: []string{"days"}})
	got := trainSmokers(t, call, read, undisturbed)
	want := trainSmokers(t, call, withUnknown(0, 1), undisturbed) // whose patients really have the commonest levels
	requireClose(t, slices.Concat(got.steps...), slices.Concat(want.steps...))
}

// The first of its two halves also shows a leak that remains: nothing replaces an outlier within its range.
func TestAWideRangeRevealsTheOutcomeOfAnOutlier(t *testing.T) {
	const outlier, usual = 290, 3
	guess := func(tables []*table.Table) bool {
		run := trainWithAll(t, tolerating("died ~ pressure, decay = 1"), tables)
		return run.totalOfEvents(0)-usual*float64(run.answer.Glance["nevent.observed"]) > outlier/2
	}

	for _, died := range []float64{0, 1} {
		tables := smokers(func(_, row int, p patient) { p["pressure"] = float64(1 + row%5) })
		tables[0].Columns["pressure"][0] = outlier
		tables[0].Columns["died"][0] = died

		if guess(tables) != (died == 1) {
			t.Errorf("within a wide range, the sums do not give the outlier's outcome %v", died)
		}
		if guess(readTolerantly(t, tables, withRange("pressure", 0, 6), table.Tolerance{Outcome: []string{"died"}})) {
			t.Errorf("the replaced outlier with the outcome %v still stands out", died)
		}
	}
}

func TestTheEndOfARangeWouldRevealAnOutcome(t *testing.T) {
	const grid, end = 25, 99
	remainder := func(tables []*table.Table) float64 {
		run := trainWithAll(t, tolerating("died ~ days, decay = 1"), tables)
		return math.Mod(math.Round(run.totalOfEvents(0)), grid)
	}

	for _, died := range []float64{0, 1} {
		withDays := func(days float64) []*table.Table {
			tables := smokers(func(_, row int, p patient) { p["days"] = float64(row % 4 * grid) })
			tables[0].Columns["days"][0] = days
			tables[0].Columns["died"][0] = died
			return tables
		}

		if got, want := remainder(withDays(end)), died*(end%grid); got != want {
			t.Errorf("clipped to the range, the outcome %v leaves the remainder %v, want %v", died, got, want)
		}
		if got := remainder(readTolerantly(t, withDays(125), smokersDictionary, table.Tolerance{Outcome: []string{"died"}})); got != 0 {
			t.Errorf("the outcome %v of a replaced patient leaves the remainder %v, want 0", died, got)
		}
	}
}

func TestOnlyTheRankOrComparisonOfAKeptOutcomeEntersTheSums(t *testing.T) {
	stretched := smokers(func(_, _ int, p patient) {
		if p["days"] > 20 {
			p["days"] *= 1e6
		}
	})

	for outcome, tolerance := range map[string]table.Tolerance{
		"Surv(days, died)": {Outcome: []string{"days", "died"}, Times: []string{"days"}},
		"days > 7":         {Outcome: []string{"days"}, Role: table.AsCompared, Event: "days > 7"},
	} {
		call := tolerating(outcome + " ~ age + stage, rounds = 4")
		got := trainSmokers(t, call, readTolerantly(t, stretched, smokersDictionary, tolerance), undisturbed)
		want := trainSmokers(t, call, smokers(nil), undisturbed)
		if !slices.Equal(slices.Concat(got.sums...), slices.Concat(want.sums...)) || got.answer.Rows.Used != 300 {
			t.Errorf("%s: outcomes far beyond the range change the sums, or leave %d of 300 rows", outcome, got.answer.Rows.Used)
		}
	}
}

func TestToleranceChangesNoSumOfACleanTable(t *testing.T) {
	const model = "died ~ age + smoking + dialysis, hidden = 2"
	read := readTolerantly(t, smokers(nil), smokersDictionary, table.Tolerance{Outcome: []string{"died"}})
	got := trainSmokers(t, tolerating(model+", rounds = 8"), read, withAbsence)
	requireSameTraining(t, got, trainSmokers(t, simplifying(model), smokers(nil), withAbsence))

	if !strings.Contains(got.answer.Note, "dialysis is left out. An input needs usable values at 3 hospitals") {
		t.Errorf("the note does not suggest a partner's column: %s", got.answer.Note)
	}
	if risks := saved(t, got.answer).Predict(read[0]); slices.ContainsFunc(risks, math.IsNaN) {
		t.Errorf("a joined level gets no prediction: %v", risks[:3])
	}
}

// The comparison with earlier studies warns of lists that differ by 1 to 9 patients.
func TestTwoRangesDifferByTheReplacedPatient(t *testing.T) {
	tables := withLonePatient(func(p patient) { p["pressure"] = 250 })
	all := Together{question(t, tolerating("died ~ pressure"), Context{Dictionary: smokersDictionary})}

	var recorded []int
	for _, high := range []float64{300, 200} {
		rows := readTolerantly(t, tables, withRange("pressure", 0, high), table.Tolerance{Outcome: []string{"died"}})[0]
		for _, used := range all.Used(rows)[0] {
			if used.Condition == table.RecordedCondition("pressure") {
				recorded = append(recorded, len(used.Patients))
			}
		}
	}
	if want := []int{60, 59}; !slices.Equal(recorded, want) {
		t.Errorf("the two studies list %v patients with their own pressure, want %v", recorded, want)
	}
}

func TestTooFewTestPatientsLeaveATolerantNetworkUntested(t *testing.T) {
	tables := smokers(nil)
	for _, rows := range tables[2:] {
		rows.HeldBack = append(make([]bool, 58), true, true)
	}

	for _, model := range []string{"died ~ age", "died ~ age, hidden = 2", "days ~ age, optimiser = 'carried-lbfgs'", "Surv(days, died) ~ age"} {
		if a := trainSmokers(t, simplifying(model), tables, undisturbed).answer; !strings.Contains(a.Refused, "held back for testing") {
			t.Errorf("%s without tolerant: got the refusal %q, want one for the test set", model, a.Refused)
		}

		run := trainSmokers(t, tolerating(model+", rounds = 8"), tables, withRestarts)
		if a := run.answer; a.Model == nil || a.Glance["nobs"] != 2*40+3*58 || !strings.Contains(a.Note, "it is untested") {
			t.Errorf("%s: want an untested model of 254 patients, got %v and %q %q", model, a.Glance, a.Refused, a.Note)
		}

		// No sum after the first counts may depend on a test patient.
		other := smokers(func(hospital, row int, p patient) {
			if tables[hospital].HeldBack[row] {
				p["age"], p["days"] = 33, 1
			}
		})
		for i, rows := range other {
			rows.HeldBack = tables[i].HeldBack
		}
		if changed := trainSmokers(t, tolerating(model+", rounds = 8"), other, withRestarts); !slices.Equal(slices.Concat(run.sums...),
			slices.Concat(changed.sums...)) {
			t.Errorf("%s: the test patients' values enter a sum", model)
		}
	}
}

func TestAnInputThatPartnersLackIsNotBlamedOnFewPatients(t *testing.T) {
	read := readTolerantly(t, smokers(nil), smokersDictionary, table.Tolerance{Outcome: []string{"died"}})
	for _, partner := range read[2:] {
		partner.Columns["smoking"] = slices.Repeat([]float64{math.NaN()}, partner.Rows)
	}

	note := trainSmokers(t, tolerating("died ~ age + smoking, rounds = 2"), read, undisturbed).answer.Note
	if !strings.Contains(note, "that the dictionary allows, so smoking is left out") || strings.Contains(note, "patients were too few") {
		t.Errorf("want the hospitals' values as the only cause: %s", note)
	}
}
