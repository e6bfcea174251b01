package analysis

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"gonum.org/v1/gonum/floats"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis/internal/num"
	"consilium/model/formula"
	"consilium/model/optimiser"
	"consilium/model/table"
)

var smokersDictionary = &table.Dictionary{Variables: []table.Variable{
	numeric("age", 0, 110, 1), numeric("pressure", 0, 300, 1), numeric("days", 0, 99, 1), numeric("dose", 0, 9, 1),
	levels("smoking", "never", "former", "pipe"), levels("ever", "no", "yes"), levels("dialysis", "no", "yes"),
	levels("stage", "I", "II", "III"), levels("ward", "closed", "tiny", "east", "west"), levels("died", "no", "yes"),
}}

type patient map[string]float64

// smokers returns five hospitals of 60 patients, after an edit that may be nil. The first three patients of the first hospital are the
// only ones to smoke a pipe, be on dialysis, have a dose, or lie on the tiny ward.
func smokers(edit func(hospital, row int, p patient)) (tables []*table.Table) {
	random := rand.New(rand.NewPCG(3, 4))
	draw := func(from, values int) float64 { return float64(from + random.IntN(values)) }

	for hospital := range 5 {
		rows := &table.Table{Dictionary: smokersDictionary, Rows: 60, Columns: map[string][]float64{}}
		for row := range rows.Rows {
			p := patient{
				"age": draw(30, 60), "pressure": draw(100, 80), "days": draw(1, 30),
				"smoking": max(0, draw(-1, 3)), "stage": min(2, draw(0, 4)), "ward": draw(2, 2),
			}
			if hospital == 0 && row < 3 {
				p["smoking"], p["dialysis"], p["dose"], p["ward"] = 2, 1, 5, 1
			}
			p["ever"] = min(1, p["smoking"])
			p["died"] = num.Indicator(p["age"]+20*random.NormFloat64() > 65)
			if edit != nil {
				edit(hospital, row, p)
			}

			for _, v := range smokersDictionary.Variables {
				rows.Columns[v.Name] = append(rows.Columns[v.Name], p[v.Name])
			}
			rows.HeldBack = append(rows.HeldBack, row >= 40)
		}
		tables = append(tables, rows)
	}
	return tables
}

func simplifying(arguments string) string {
	return "nnet(" + arguments + ", rounds = 8, missing = 'typical', simplify = TRUE)"
}

// trace is what every member sees of a training.
type trace struct {
	sums           [][]float64
	steps, weights [][]float64 // the sums with gradients, and where each was taken
	models         []string    // the names by which the guard against differencing knows them
	answer         Answer
}

type disturbance int

const (
	undisturbed  disturbance = iota
	withAbsence              // the last hospital misses rounds 3 to 5
	withRestarts             // in addition, only the stored state survives a sum
)

// trainSmokers trains a network under the disclosure rules, in a study that carries gradients.
func trainSmokers(t *testing.T, call string, tables []*table.Table, d disturbance) (run trace) {
	t.Helper()
	start := func() Together {
		return Together{question(t, call, Context{Dictionary: smokersDictionary, Carry: true})}.Cached(tables...)
	}

	all := start()
	known := Known{}
	for all.Next(known) > 0 {
		round := all.TrainingRound(known)
		models, spare := all.Networks(known)
		present := []int{1, 2, 3, 4, 5}
		if voters := all.Voters(known); voters != nil {
			present = voters
		} else if d >= withAbsence && 3 <= round && round <= 5 {
			present = present[:4]
			if spare < 1 {
				t.Fatalf("%s: no hospital may be absent", call)
			}
		}

		sum := make([]float64, all.Next(known))
		for _, h := range present {
			floats.Add(sum, all.Add(optimiser.CarryAt(known, h), tables[h-1]))
		}
		run.sums = append(run.sums, sum)
		run.models = append(run.models, models...)
		if round > 0 {
			run.steps = append(run.steps, sum)
			run.weights = append(run.weights, known["0/weights"])
		}

		var err error
		known, err = all.TakeOver(known, sum, present)
		require.NoError(t, err)
		if d == withRestarts {
			stored, err := known.MarshalBinary()
			require.NoError(t, err)
			require.NoError(t, known.UnmarshalBinary(stored))
			all = start()
		}
	}

	run.answer = all.Answer(known)[0]
	return run
}

// requireSameTraining compares two trainings bit for bit, from their first gradient on.
func requireSameTraining(t *testing.T, got, want trace) {
	t.Helper()
	if got.answer.Network == nil || !reflect.DeepEqual(got.answer.Network, want.answer.Network) {
		t.Fatalf("%s: got %+v (%s), want %+v", got.answer.Question, got.answer.Network, got.answer.Refused, want.answer.Network)
	}
	if !reflect.DeepEqual(got.steps, want.steps) || !slices.Equal(got.models, want.models) {
		t.Fatalf("%s has other sums or models than %s", got.answer.Question, want.answer.Question)
	}
}

func TestASimplifiedNetworkNamesEachChange(t *testing.T) {
	for _, c := range []struct{ right, shape, note string }{
		{"age + dialysis + dose", "[age] []", "so dialysis is left out; dose is left out."},
		{"age + factor(dose) + I(pressure > 200)", "[age] []", "factor(dose) is left out; I(pressure > 200) is left out."},
		{"ever + ns(age, knots = c(50.1, 50.2), Boundary.knots = c(0, 110))", "[everyes] []", "age is left out."},
		{"smoking", "[smokingformer] []", "smoking = pipe counts as never in the training, and gets no prediction."},
		{"ward", "[wardwest] []", "ward = closed or tiny counts as east"},
		{"age + dose, hidden = 40", "[age] [21]", "dose is left out; there are 21 hidden units instead of 40."},
	} {
		a := trainSmokers(t, simplifying("died ~ "+c.right), smokers(nil), withAbsence).answer
		if a.Network == nil || fmt.Sprint(a.Network.Columns, a.Network.Hidden) != c.shape || !strings.Contains(a.Note, c.note) {
			t.Errorf("%s: got %+v and %q, want %s and %q", c.right, a.Network, a.Refused+a.Note, c.shape, c.note)
		}
	}
}

func TestALevelOfTooFewHospitalsJoinsOnlyANeighbour(t *testing.T) {
	tables := smokers(func(hospital, row int, p patient) {
		if p["stage"] = float64(row % 2); hospital < 2 && row%3 == 0 {
			p["stage"] = 2
		}
	})

	for options, want := range map[string]string{
		"": "do not share enough of the values that the dictionary allows, so stage is left out",
		`, ordered = list("stage" = c("I", "II", "III"))`: "stage = III counts as II",
	} {
		if a := trainSmokers(t, simplifying("died ~ age + stage"+options), tables, undisturbed).answer; !strings.Contains(a.Note, want) {
			t.Errorf("got %q, want %q", a.Refused+a.Note, want)
		}
	}
}

// fewForTraining holds back all but the first rows of each hospital.
func fewForTraining(each int) []*table.Table {
	tables := smokers(nil)
	for _, rows := range tables {
		for row := range rows.HeldBack {
			rows.HeldBack[row] = row >= each
		}
	}
	return tables
}

func TestWhatCannotBeSimplifiedIsRefusedBeforeAnyGradient(t *testing.T) {
	for model, want := range map[string]string{
		"dialysis ~ age + smoking":              "dialysis = yes concerns too few",
		"died ~ dialysis + dose":                "concerns too few",
		"died ~ ever + I(age + 9*(age == 28))":  "concerns too few",
		"stage ~ age + ever + ward, hidden = 8": "has 12 weights",
	} {
		run := trainSmokers(t, simplifying(model), fewForTraining(6), undisturbed)
		if !strings.Contains(run.answer.Refused, want) || run.steps != nil {
			t.Errorf("%s: got %d gradients and the refusal %q, want none and %q", model, len(run.steps), run.answer.Refused, want)
		}
	}
}

func TestTheAdviceOnTooManyInputsPasses(t *testing.T) {
	tables := fewForTraining(6)
	refusal := trainSmokers(t, simplifying("stage ~ . - days, hidden = 8, optimiser = 'carried-lbfgs'"), tables, undisturbed).answer.Refused
	if a := trainSmokers(t, advisedCall(refusal), tables, undisturbed).answer; a.Model == nil {
		t.Errorf("the advice in %q is refused: %s", refusal, a.Refused)
	}
}

// Models that differed in their last bits would escape the guard against differencing, and reveal the gradient of an absent hospital.
func TestASimplifiedNetworkRetracesTheCallThatItBecomes(t *testing.T) {
	long.SkipIfShort(t)

	for _, c := range []struct {
		tables         []*table.Table
		asked, becomes string
	}{
		{smokers(nil), "age + stage, hidden = 3", "age + stage, hidden = 3"},
		{smokers(nil), "., hidden = 40", ". - dose - dialysis, hidden = 6, simplify = TRUE"},
		{smokers(nil), "dose + age, hidden = 40", "age, hidden = 21"},
		{fewForTraining(6), "age + stage, hidden = 8", "age + stage"},
	} {
		for _, optimiser := range []string{"adam", "'carried-lbfgs'"} {
			options := ", rounds = 20, decay = 1, missing = 'typical', optimiser = " + optimiser + ")"
			got := trainSmokers(t, "nnet(died ~ "+c.asked+", simplify = TRUE"+options, c.tables, withRestarts)
			requireSameTraining(t, got, trainSmokers(t, "nnet(died ~ "+c.becomes+options, c.tables, withAbsence))
		}
	}
}

func TestNoSumAfterTheCountsDependsOnASmallGroup(t *testing.T) {
	const model = "died ~ age + smoking + dialysis + dose + ward, hidden = 40"
	others := smokers(func(hospital, row int, p patient) {
		if hospital == 0 && row < 2 {
			p["smoking"], p["dialysis"], p["dose"], p["ward"] = 0, 0, 0, 2
		}
	})

	counts := trainSmokers(t, "nnet("+model+", missing = 'typical')", smokers(nil), undisturbed).sums
	first := trainSmokers(t, simplifying(model), smokers(nil), withAbsence)
	second := trainSmokers(t, simplifying(model), others, withAbsence)
	if !slices.Equal(first.sums[0][1:], counts[0]) {
		t.Error("the network counts other groups than the call that is refused")
	}
	if first.steps == nil || !reflect.DeepEqual(first.sums[len(counts):], second.sums[len(counts):]) {
		t.Error("the training depends on who is in a small group")
	}
}

// If the patient came back with the input gone, the later sums would differ from the counts by that patient.
func TestSimplifyingBringsNoPatientBack(t *testing.T) {
	withAge := func(age float64) trace {
		tables := smokers(nil)
		tables[1].Columns["dialysis"][0] = table.Invalid()
		tables[1].Columns["age"][0] = age
		return trainSmokers(t, simplifying("died ~ age + dialysis"), tables, undisturbed)
	}

	young := withAge(20)
	a := young.answer
	if a.Rows.Used != 299 || !strings.Contains(a.Note, "value of dialysis") || !reflect.DeepEqual(young.sums, withAge(99).sums) {
		t.Errorf("got %d rows and the note %q, want 299, their reason, and no sum with the other patient", a.Rows.Used, a.Note)
	}
}

func TestHospitalsThatLiftTheRuleTrainTheSameNetwork(t *testing.T) {
	tables := append(smokers(nil), table.Empty(smokersDictionary)) // the last is a helper's
	enforcing := Together{question(t, simplifying("died ~ age + dialysis"), Context{Dictionary: smokersDictionary})}

	for lifting, columns := range map[int]int{1: 1, 5: 1, 6: 2} {
		hospitals := slices.Repeat([]Together{enforcing}, len(tables))
		for h := range lifting {
			hospitals[h] = enforcing.Unlimited()
		}

		known := Known{}
		for hospitals[0].Next(known) > 0 {
			sum := make([]float64, hospitals[0].Next(known))
			for h, own := range hospitals {
				floats.Add(sum, own.Add(known, tables[h]))
			}

			atLast, err := hospitals[5].Take(known, sum)
			require.NoError(t, err)
			known, err = hospitals[0].Take(known, sum)
			require.NoError(t, err)
			if fmt.Sprint(known) != fmt.Sprint(atLast) {
				t.Fatalf("with %d that lift the rule, the hospitals' states differ", lifting)
			}
		}

		if got := enforcing.Answer(known)[0].Network.Columns; len(got) != columns {
			t.Errorf("with %d that lift the rule, the columns are %v, want %d", lifting, got, columns)
		}
	}
}

func TestAJoinedLevelGetsNoPrediction(t *testing.T) {
	// Of the training patients, 98 have never smoked and 99 formerly, so the three pipe smokers decide which level is commonest.
	tables := smokers(func(hospital, row int, p patient) {
		if p["smoking"] != 2 {
			p["smoking"] = float64(row % 2)
		}
	})
	m := saved(t, trainSmokers(t, simplifying("died ~ age + smoking + dialysis"), tables, undisturbed).answer)

	file := filepath.Join(t.TempDir(), "new.csv")
	require.NoError(t, os.WriteFile(file, []byte("age,smoking\n60,never\n60,\n60,former\n60,pipe\n"), 0o600))
	rows, _, err := table.Open(t.Context(), &table.Mapping{File: file}, m.Dictionary)
	require.NoError(t, err)

	if p := m.Predict(rows); p[0] != p[1] || !(math.Abs(p[2]-p[0]) > 0) || !math.IsNaN(p[3]) {
		t.Errorf("got %v for never, a gap, former and pipe, want the first two equal and none for the last", p)
	}
	if m.Dictionary.Find("dialysis") != nil || len(smokersDictionary.Find("smoking").Levels) != 3 {
		t.Error("the model needs the input that was left out, or the study's dictionary has changed")
	}
}

// predictSimplified trains a network for a population, with the rare level of smoking renamed, and reports which rows of a file it scores.
func predictSimplified(t *testing.T, population, rareLevel, text string) (isScored []bool) {
	t.Helper()
	d := &table.Dictionary{Variables: slices.Clone(smokersDictionary.Variables)}
	d.Find("smoking").Levels = []string{"never", "former", rareLevel}
	condition, err := formula.Parse(population)
	require.NoError(t, err)

	q := question(t, simplifying("died ~ age + smoking + dose"), Context{Dictionary: d, Population: &condition})
	m := saved(t, ask(t, q, smokers(nil))[0])
	m.Population = population

	rows, report, _, err := table.ReadWithLayout([]byte(text), &table.Mapping{File: "new.csv"}, m.Dictionary)
	require.NoError(t, err)
	require.NoError(t, report.Err())
	for _, p := range m.Predict(rows) {
		isScored = append(isScored, !math.IsNaN(p))
	}
	return isScored
}

func TestAJoinedLevelIsNoGapWhateverItsName(t *testing.T) {
	for _, level := range []string{"missing", "unknown", "nil", "?"} {
		if got := predictSimplified(t, "age > 18", level, "age,smoking\n60,\n60,"+level+"\n"); !slices.Equal(got, []bool{true, false}) {
			t.Errorf("a gap and the level %q are scored: %v, want only the gap", level, got)
		}
	}
}

func TestASimplifiedModelChecksItsPopulation(t *testing.T) {
	for population, text := range map[string]string{
		"age > 18 or smoking == 'pipe'": "age,smoking\n60,never\n9,never\n",
		"dose < 6":                      "age,smoking,dose\n60,never,0\n60,never,9\n",
	} {
		if got := predictSimplified(t, population, "pipe", text); !slices.Equal(got, []bool{true, false}) {
			t.Errorf("%s: a patient inside and one outside are scored: %v, want only the first", population, got)
		}
	}
}
