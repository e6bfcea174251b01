package analysis

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"

	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/table"
)

const (
	orderedStages = `, ordered = list(stage = c("I", "II", "III"))`
	mergedStages  = `, merged = list("stage" = c("II", "III")), merged_by = list("stage" = c("smoking"))`
)

// withLoneStage returns tables in which only one patient, who is 77 years old, may have a stage above II.
func withLoneStage(stage float64) []*table.Table {
	return smokers(func(hospital, row int, p patient) {
		p["stage"] = min(1, p["stage"])
		if hospital == 0 && row == 0 {
			p["stage"], p["age"] = stage, 77
		}
	})
}

// withSharedLevel returns tables in which the third levels of smoking and stage stand for "not tested", and coincide. The exception is one
// patient, who is 77 years old and has this stage.
func withSharedLevel(stage float64) []*table.Table {
	return smokers(func(hospital, row int, p patient) {
		p["smoking"], p["stage"] = min(1, p["smoking"]), min(1, p["stage"])
		if row%5 == 0 {
			p["smoking"], p["stage"] = 2, 2
		}
		if hospital == 0 && row == 0 {
			p["stage"], p["age"] = stage, 77
		}
	})
}

func TestARareStageIsTrainedAndPredictedAsItsNeighbour(t *testing.T) {
	for _, model := range []string{"died ~ stage + age", "days ~ stage + age, hidden = 2", "Surv(days, died) ~ age + stage"} {
		rare, relabelled := withLoneStage(2), withLoneStage(1)
		for _, tables := range [][]*table.Table{rare, relabelled} {
			tables[0].Columns["stage"][1] = math.NaN()
		}

		call := tolerating(model + ", rounds = 8, optimiser = 'carried-lbfgs'" + orderedStages)
		got := trainSmokers(t, call, rare, withRestarts)
		requireSameTraining(t, got, trainSmokers(t, call, relabelled, withAbsence))

		// A flag for the stages above I gives the same column without the option.
		for _, rows := range relabelled {
			rows.Columns["ever"] = rows.Columns["stage"]
		}
		flagged := trainSmokers(t, strings.Replace(call, "stage", "ever", 1), relabelled, withAbsence)
		m := saved(t, got.answer)
		requireClose(t, m.Predict(rare[0]), saved(t, flagged.answer).Predict(relabelled[0]))

		if n := got.answer.Network; len(n.Columns) != 3 || len(n.Weights) != len(m.Network.Weights) {
			t.Errorf("%s: the answer's network %+v lacks the joined level", model, n)
		}
		if !strings.Contains(got.answer.Note, "stage = III counts as II,") || !slices.Equal(m.Network.Joined["stage"], []string{"III"}) {
			t.Errorf("%s: the note %q or the list %q lacks the joined level", model, got.answer.Note, m.Network.Joined)
		}
	}
}

func TestWhichLevelsShareAColumn(t *testing.T) {
	// The ward closed is empty, and tiny is rare. So is dialysis.
	const byDialysis = `, merged = list(stage = c("III", "I")), merged_by = list(stage = c("dialysis"`
	for _, c := range []struct{ right, columns, note string }{
		{`ward, ordered = list(ward = c("east", "west", "closed", "tiny"))`, "[wardwest wardclosed wardtiny]", "closed or tiny counts as west"},
		{`ward, ordered = list(ward = c("west", "tiny", "east"))`, "[wardwest wardtiny]", "closed counts as east"},
		{`ward, ordered = list(ward = c("east", "tiny", "west"))`, "[wardwest]", "closed or tiny counts as east"},
		{`ward, merged = list(ward = c("west", "tiny"))`, "[wardeast]", "closed or tiny counts as west"},
		{`ward, merged = list(ward = c("tiny", "closed"))`, "[wardwest]", "closed or tiny counts as east"},
		{`age + ward, merged = list(ward = c("tiny", "east"))`, "[age]", "ward is left out"},
		{`stage, merged = list(stage = c("III", "I"))`, "[stageII]", "Only other inputs can distinguish stage = I from III."},
		{`stage + dialysis` + byDialysis + `))`, "[stageII stageIII]", "dialysis is left out"},
		{`stage + dialysis + ever` + byDialysis + `, "ever"))`, "[stageII everyes]", "stage = I from III"},
	} {
		a := trainSmokers(t, simplifying("died ~ "+c.right), smokers(nil), withRestarts).answer
		if a.Network == nil || fmt.Sprint(a.Network.Columns) != c.columns || !strings.Contains(a.Note, c.note) {
			t.Errorf("%s: got %+v and %q, want %s and %q", c.right, a.Network, a.Refused+a.Note, c.columns, c.note)
		}
	}
}

func TestALostInputFreesOnlyOneOfTwoThatShareItsLevel(t *testing.T) {
	call := simplifying(`died ~ dialysis + smoking + stage, merged = list(smoking = c("never", "pipe"), stage = c("I", "III")), ` +
		`merged_by = list(smoking = c("dialysis"), stage = c("dialysis"))`)
	got := trainSmokers(t, call, withSharedLevel(2), undisturbed).answer.Network.Columns
	if want := []string{"smokingformer", "smokingpipe", "stageII"}; !slices.Equal(got, want) {
		t.Errorf("got the columns %q, want %q", got, want)
	}
}

// The guard against differencing knows a repeated training only by its bits.
func TestAnOrderChangesNothingWithoutARareLevel(t *testing.T) {
	const model = "died ~ age + stage + smoking, hidden = 2"
	got := trainSmokers(t, simplifying(model+orderedStages), smokers(nil), withAbsence)
	requireSameTraining(t, got, trainSmokers(t, simplifying(model), smokers(nil), withAbsence))
}

func TestAColumnForADeterminedLevelWouldRevealAReplacedRow(t *testing.T) {
	const model = "days ~ age + smoking + stage, test = 0"
	replaced := withSharedLevel(math.NaN())

	products := crossProducts(t, trainSmokers(t, tolerating(model+", rounds = 30"), replaced, undisturbed))
	if age := products.At(0, 2) - products.At(0, 4); !(math.Abs(age-77) < 0.01) {
		t.Errorf("with both columns the sums give the age %v, want 77", age)
	}

	// Without that column, the gradients are those of a table in which nobody stands out.
	call := tolerating(model + ", rounds = 3, optimiser = 'carried-lbfgs'" + mergedStages)
	got := trainSmokers(t, call, replaced, undisturbed)
	want := trainSmokers(t, call, withSharedLevel(2), undisturbed)
	requireClose(t, slices.Concat(got.steps...), slices.Concat(want.steps...))
	if !slices.Contains(got.answer.Network.Columns, "stageI") {
		t.Errorf("the columns %q lack the free level", got.answer.Network.Columns)
	}
}

// These leaks remain, and the patient's hospital is warned.
func TestTrainingAgainRevealsThePatientWhoIsReadDifferently(t *testing.T) {
	for _, c := range []struct {
		tables      []*table.Table
		before, now string
		column      int // that differs by the patient
	}{
		{withLoneStage(2), "stage", "stage" + orderedStages, 1},
		{withSharedLevel(math.NaN()), "stage", "smoking + stage" + mergedStages, 2},
	} {
		call := func(inputs string) string { return tolerating("days ~ age + " + inputs + ", rounds = 30, test = 0") }
		totalAge := func(inputs string) float64 {
			return crossProducts(t, trainSmokers(t, call(inputs), c.tables, undisturbed)).At(0, c.column)
		}
		if age := totalAge(c.now) - totalAge(c.before); !(math.Abs(age-77) < 0.01) {
			t.Errorf("%s: the two studies give the age %v, want 77", c.now, age)
		}

		for hospital, want := range [][][]uint64{{{0}}, nil} {
			if got := exposedRows(t, call(c.now), c.tables[hospital]); !reflect.DeepEqual(got, want) {
				t.Errorf("%s: hospital %d finds the rows %v exposed, want %v", c.now, hospital, got, want)
			}
		}
	}
}

func exposedRows(t *testing.T, call string, rows *table.Table) (groups [][]uint64) {
	for row := range rows.Rows {
		rows.Patients = append(rows.Patients, uint64(row))
	}
	for _, used := range (Together{question(t, call, Context{Dictionary: smokersDictionary})}).Used(rows)[0] {
		if used.Condition == ExposedCondition("stage") {
			groups = append(groups, used.Patients)
		}
	}
	return groups
}

func TestAdviceKeepsTheListsOfLevels(t *testing.T) {
	q := question(t, simplifying("died ~ ."+orderedStages+mergedStages), Context{Dictionary: smokersDictionary})
	for _, without := range []string{"age", "stage", "smoking"} {
		again := q.reread(rcall.WithoutVariable(q.parsed, without))
		if again == nil || !reflect.DeepEqual(again.network().Coding("stage"), q.network().Coding("stage")) {
			t.Errorf("without %s, the call is invalid or has other lists", without)
		}
	}
}

func TestWrongListsOfLevelsAreRefused(t *testing.T) {
	for call, want := range map[string]string{
		"nnet(died ~ stage" + orderedStages + ")":                                          "need simplify",
		simplifying(`died ~ factor(stage)` + orderedStages):                                "do not apply to factor(stage)",
		simplifying(`died ~ stage, ordered = TRUE`):                                        "must be a list",
		simplifying(`died ~ stage, merged = list(stage = c())`):                            "must be a list",
		simplifying(`died ~ stage, ordered = list(age = c(1, 2))`):                         "leave out age",
		simplifying(`died ~ stage, ordered = list(stage = c("I", "IV"))`):                  "not a level of stage",
		simplifying(`died ~ stage, ordered = list(stage = c("I", "I"))`):                   "listed twice",
		simplifying(`died ~ stage, ordered = list(stage = c("I"), stage = c("II"))`):       "names stage twice",
		simplifying(`died ~ stage, merged = list(stage = c("I", "II", "III"))`):            "leaves no column",
		simplifying(`died ~ stage, merged_by = list(stage = c("ever"))`):                   "merged does not",
		simplifying(`died ~ stage` + strings.Replace(mergedStages, "smoking", "grade", 1)): "not in the dictionary",
	} {
		if _, err := Ask(call, Context{Dictionary: smokersDictionary}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", call, err, want)
		}
	}
}

func TestALoneExceptionIsExposedWithoutTheRelation(t *testing.T) {
	rows := smokers(func(_, row int, p patient) {
		p["smoking"], p["stage"] = float64(row%2), float64(row/2%2)
		if row == 7 {
			p["smoking"] = 2
		}
	})[0]

	got := exposedRows(t, tolerating("days ~ smoking + stage, test = 0"+mergedStages), rows)
	if want := [][]uint64{{7}}; !reflect.DeepEqual(got, want) {
		t.Errorf("got the exposed rows %v, want %v", got, want)
	}
}

func TestEachSideOfALevelIsExposedByItself(t *testing.T) {
	for options, want := range map[string][][]uint64{"": {{10, 11, 12}}, ", test = 0": nil} {
		rows := smokers(func(_, row int, p patient) { p["stage"] = 2 * num.Indicator(row < 13) })[0]
		for row := range rows.Rows {
			rows.HeldBack = append(rows.HeldBack[:row], row >= 10 && row < 30)
		}

		if got := exposedRows(t, tolerating("days ~ stage"+options+orderedStages), rows); !reflect.DeepEqual(got, want) {
			t.Errorf("%q: got the exposed rows %v, want %v", options, got, want)
		}
	}
}

func TestTheResultsNameALostStageAndTheSubtractedFlag(t *testing.T) {
	for hospitals, want := range map[int]bool{2: true, 3: false} {
		tables := smokers(func(hospital, _ int, p patient) {
			if hospital >= hospitals {
				p["stage"] = math.NaN()
			}
		})

		note := trainSmokers(t, tolerating("died ~ age + stage + ever - ever, rounds = 2"+orderedStages), tables, undisturbed).answer.Note
		if strings.Contains(note, "Besides stage, the model lacks ever,") != want {
			t.Errorf("with a stage at %d hospitals, got the note %q", hospitals, note)
		}
	}
}
