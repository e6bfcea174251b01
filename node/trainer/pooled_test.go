package trainer

import (
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model"
	"consilium/model/analysis"
	"consilium/model/table"
	"consilium/protocol"
)

// The range of marker is 100,000 times as wide as its values.
const pooledDictionary = `[variable]
marker = { range = [-1000000, 1000000], step = 0.001 }
age = { range = [0, 100], step = 0.001 }
died = { levels = ["no", "yes"] }
`

var pooledVariables = []string{"marker", "age", "died"}

// pooledTables returns hospitals of these sizes whose patients differ. Each seventh lacks the marker.
func pooledTables(t *testing.T, seed uint64, deaths float64, sizes ...int) (tables []*table.Table) {
	random := rand.New(rand.NewPCG(seed, 0))
	for hospital, size := range sizes {
		text := "marker,age,died\n"
		for row := range size {
			marker := fmt.Sprintf("%.3f", 5000+float64(4*hospital)+random.NormFloat64())
			died := "no"
			if row%7 == 0 {
				marker = ""
			}
			if random.Float64() < deaths {
				died = "yes"
			}
			text += fmt.Sprintf("%s,%.3f,%s\n", marker, float64(20+15*hospital)+30*random.Float64(), died)
		}
		tables = append(tables, tableOf(t, pooledDictionary, text))
	}
	return tables
}

// isTestRow holds back each third row.
func isTestRow(row int) bool { return row%3 == 1 }

func pooledHospitals(t *testing.T, plan *Plan, tables []*table.Table, startFile string) (hospitals []*Trainer) {
	plan.Pooled = pooledVariables
	plan.Smallest = 10
	plan.NameClasses(tables[0].Dictionary)
	for i, rows := range tables {
		test := make([]bool, rows.Rows)
		for row := range test {
			test[row] = isTestRow(row)
		}
		hospitals = append(hospitals, start(t, plan, fmt.Sprint("a", i), func(cfg *Config) {
			cfg.Number = i + 1
			cfg.Start = startFile
			cfg.SetTable(rows, pooledVariables, test)
		}))
	}
	return hospitals
}

// plainStatistics describes the training rows of the pooled table.
func plainStatistics(tables []*table.Table, name string) (s analysis.Statistics) {
	var values []float64
	for _, rows := range tables {
		for row, x := range rows.Columns[name] {
			if !isTestRow(row) && !math.IsNaN(x) {
				values = append(values, x)
				s.Mean += x
			}
		}
	}
	s.Count = float64(len(values))
	if name == "died" {
		return analysis.Statistics{Count: s.Count, Counts: []float64{s.Count - s.Mean, s.Mean}}
	}

	s.Mean /= s.Count
	for _, x := range values {
		s.SD += (x - s.Mean) * (x - s.Mean) / (s.Count - 1)
	}
	s.SD = math.Sqrt(s.SD)
	return s
}

func pooledIn(t *testing.T, plan *Plan, state []byte) map[string]analysis.Statistics {
	s, err := plan.decodeState(state)
	require.NoError(t, err)
	return decodePreprocessing(s.section(sectionPreprocessing)).Pooled
}

// poolingRound plays one round of exact figures.
func poolingRound(t *testing.T, state []byte, hospitals []*Trainer) ([]byte, error) {
	step, length, err := hospitals[0].Next(state)
	if err != nil || step != model.StepStandardise {
		t.Fatalf("the step is %q: %v", step, err)
	}

	all := make(protocol.Vector, length)
	for _, h := range hospitals {
		v, err := h.Update(state)
		require.NoError(t, err)
		if h.running != nil || h.Aggregate(state) != "" {
			t.Fatal("the program runs already, or the sum does not count as a first one")
		}
		for i := range v {
			all[i] += v[i]
		}
	}
	return hospitals[0].Apply(state, all)
}

// pool plays all rounds of exact figures.
func pool(t *testing.T, hospitals []*Trainer) (state []byte, err error) {
	state, err = hospitals[0].Start()
	for err == nil && pooledIn(t, hospitals[0].Plan, state) == nil {
		state, err = poolingRound(t, state, hospitals)
	}
	return state, err
}

func TestPooledStatisticsAreThoseOfThePooledTable(t *testing.T) {
	for seed := range uint64(3) {
		plan := planOf(t, Plan{Rounds: 1})
		tables := pooledTables(t, seed, 0.3, 400, 30, 150, 90)
		state, err := pool(t, pooledHospitals(t, plan, tables, ""))
		require.NoError(t, err)

		for name, got := range pooledIn(t, plan, state) {
			want := plainStatistics(tables, name)
			if got.Count != want.Count || !slices.Equal(got.Counts, want.Counts) || !(math.Hypot(got.Mean-want.Mean, got.SD-want.SD) <= 1e-8) {
				t.Errorf("%s has %+v, want %+v", name, got, want)
			}
		}
	}
}

func TestPooledStatisticsAreSummedOnce(t *testing.T) {
	plan := planOf(t, Plan{Rounds: 1})
	tables := pooledTables(t, 1, 0.3, 200, 100, 150, 90)
	hospitals := pooledHospitals(t, plan, tables, "")
	state, err := pool(t, hospitals[:3])
	require.NoError(t, err)
	want := pooledIn(t, plan, state)

	state = sum(t, sum(t, state, hospitals[:3]), hospitals) // the fourth joins for the training
	got := map[string]map[string]analysis.Statistics{"a late joiner": decodePreprocessing(hospitals[3].launchedWith).Pooled}

	path, file := writeModel(t, plan, state)
	predicting := planOf(t, Plan{})
	predicting.Pooled = pooledVariables
	_, err = predicting.ReadTrained(file)
	require.NoError(t, err)
	got["a prediction"] = decodePreprocessing(predicting.preprocessing).Pooled

	for use, validate := range map[string]bool{"a validation": true, "a further training": false} {
		later := planOf(t, Plan{Validate: validate})
		first, err := pooledHospitals(t, later, pooledTables(t, 2, 0.5, 50), path)[0].Start()
		require.NoError(t, err)
		if step, _, _ := later.Next(first); step == model.StepStandardise {
			t.Errorf("%s sums them again", use)
		}
		got[use] = pooledIn(t, later, first)
	}

	for use, statistics := range got {
		if len(want) != 3 || !reflect.DeepEqual(statistics, want) {
			t.Errorf("%s gets %v, want %v", use, statistics, want)
		}
	}
}

func TestAModelWithoutItsPooledStatisticsIsRefused(t *testing.T) {
	other := planOf(t, Plan{})
	path, file := writeModel(t, other, other.initialState(nil))

	plan := planOf(t, Plan{Validate: true})
	_, validation := pooledHospitals(t, plan, pooledTables(t, 1, 0.3, 50), path)[0].Start()
	if _, prediction := plan.ReadTrained(file); validation != errNoPooled || prediction != errNoPooled {
		t.Error(validation, prediction)
	}
}

func TestPooledStatisticsDescribeNoSmallGroup(t *testing.T) {
	for want, tables := range map[string][]*table.Table{
		"died = yes concerns too few patients": pooledTables(t, 1, 0.01, 200, 200, 200, 200),
		"2 hospitals have":                     pooledTables(t, 1, 0.3, 200, 200),
	} {
		hospitals := pooledHospitals(t, planOf(t, Plan{}), tables, "")
		state, err := hospitals[0].Start()
		require.NoError(t, err)
		if _, err := poolingRound(t, state, hospitals); err == nil || !strings.Contains(err.Error(), want) { // before any moment is summed
			t.Errorf("the first sum ends with %v, want %q", err, want)
		}
	}
}

func TestPooledSumsCoverOneSet(t *testing.T) {
	plan := planOf(t, Plan{})
	hospitals := pooledHospitals(t, plan, pooledTables(t, 1, 0.3, 200, 100, 150, 12), "")
	state, err := hospitals[0].Start()
	require.NoError(t, err)
	if _, err := hospitals[3].Update(state); err == nil {
		t.Error("a hospital that is too small for the count enters the set")
	}

	state, err = poolingRound(t, state, hospitals[:3])
	require.NoError(t, err)
	outsider, err := pooledHospitals(t, plan, pooledTables(t, 1, 0.3, 20, 20, 20, 200), "")[3].Update(state)
	require.NoError(t, err)
	if slices.Max(outsider) != 0 || slices.Min(outsider) != 0 || plan.PoolingHospitals(state) != 3 {
		t.Errorf("a hospital outside the set adds %v, and the round needs %d", outsider, plan.PoolingHospitals(state))
	}
	if _, err := poolingRound(t, state, hospitals[:2]); err == nil {
		t.Error("a sum over another set is used")
	}
}

// noisyPoolingWords returns a hospital's words before the noise.
func noisyPoolingWords(t *testing.T, plan *Plan, hospital int, rows *table.Table) protocol.Vector {
	s, err := plan.decodeState(plan.initialState(nil))
	require.NoError(t, err)
	_, blocks := plan.layout(s)
	words, err := encodeBlocks(blocks, &update{hospital: hospital, trainingRows: rows})
	require.NoError(t, err)
	return words
}

func TestPooledStatisticsShareTheNoisyCount(t *testing.T) {
	plain := privatePlan(t, nil)
	plan := privatePlan(t, nil)
	tables := pooledTables(t, 1, 0.3, 3000, 600, 1500, 900)
	var all protocol.Vector
	for i, h := range pooledHospitals(t, plan, tables, "") {
		all = addWithNoise(t, plan, all, noisyPoolingWords(t, plan, i+1, h.cfg.trainingRows()), [32]byte{byte(i)})
	}
	state, err := plan.Apply(plan.initialState(nil), all)
	require.NoError(t, err)

	got := pooledIn(t, plan, state)
	age := plainStatistics(tables, "age")
	died := plainStatistics(tables, "died")
	if !(math.Abs(got["age"].Mean-age.Mean) <= 1) || !(math.Abs(got["age"].SD-age.SD) <= 1) || got["age"].Mean == age.Mean ||
		!(math.Abs(got["died"].Counts[1]/died.Counts[1]-1) <= 0.05) {
		t.Errorf("%+v, want about %+v and %+v", got, age, died)
	}
	if step, _, _ := plan.Next(state); step != StepTrain || plan.LastRound() != plain.LastRound() ||
		!reflect.DeepEqual(plan.Mechanism().Charge, plain.Mechanism().Charge) {
		t.Errorf("step %s follows, or the charge has changed", step)
	}
}

// noisyPooled returns the state after the noisy sum of four hospitals.
func noisyPooled(t *testing.T, plan *Plan, tables []*table.Table, seed byte) []byte {
	plan.Pooled = pooledVariables
	plan.NameClasses(tables[0].Dictionary)
	var all protocol.Vector
	for i, rows := range tables {
		train := rows.Select(func(row int) bool { return !isTestRow(row) })
		all = addWithNoise(t, plan, all, noisyPoolingWords(t, plan, i+1, train), [32]byte{byte(i), seed})
	}

	state, err := plan.Apply(plan.initialState(nil), all)
	require.NoError(t, err)
	return state
}

func TestRoughPooledStatisticsDrawAWarning(t *testing.T) {
	for _, c := range []struct {
		size   int
		deaths float64
		rough  []string
	}{
		{3000, 0.3, []string{"marker"}}, // whose range is far too wide
		{3000, 0.001, []string{"marker", "died"}},
		{60, 0.3, pooledVariables},
	} {
		plan := privatePlan(t, nil)
		s, err := plan.decodeState(noisyPooled(t, plan, pooledTables(t, 1, c.deaths, c.size, c.size, c.size, c.size), 0))
		require.NoError(t, err)

		warnings := strings.Join(plan.warningsAt(s), " ")
		for _, name := range pooledVariables {
			if strings.Contains(warnings, " of "+name+" ") != slices.Contains(c.rough, name) || !strings.Contains(warnings, "(standard error ") {
				t.Errorf("%+v, %s: %s", c, name, warnings)
			}
		}
	}
}

func TestPooledStandardErrorsAreCalibrated(t *testing.T) {
	const seeds = 200
	plan := privatePlan(t, nil)
	tables := pooledTables(t, 1, 0.3, 300, 300, 300, 300)
	age := plainStatistics(tables, "age")
	died := plainStatistics(tables, "died")

	var ofMean, ofCount float64 // mean squares of the errors, in standard errors
	for seed := range byte(seeds) {
		got := pooledIn(t, plan, noisyPooled(t, plan, tables, seed))
		ofMean += math.Pow((got["age"].Mean-age.Mean)/got["age"].SE, 2) / seeds
		ofCount += math.Pow((got["died"].Counts[0]-died.Counts[0])/got["died"].SE, 2) / seeds
	}
	if !(math.Abs(ofMean-1) < 0.3 && math.Abs(ofCount-1) < 0.3) { // three standard deviations of such a mean square
		t.Errorf("the mean squares are %.2f for a mean and %.2f for a count, want 1", ofMean, ofCount)
	}
}

// The noise is calibrated to the sensitivity, which a patient with many rows at the ends of all ranges must not exceed.
func TestOnePatientMovesPooledStatisticsWithinTheSensitivity(t *testing.T) {
	rows := tableOf(t, pooledDictionary, "marker,age,died\n0,50,no\n3,20,yes\n"+strings.Repeat("1000000,0,yes\n", 40))
	rows.Subjects = append([]uint64{1, 2}, slices.Repeat([]uint64{3}, 40)...)
	plan := privatePlan(t, nil)
	plan.Pooled = pooledVariables
	plan.NameClasses(rows.Dictionary)

	with := noisyPoolingWords(t, plan, 1, rows)
	without := noisyPoolingWords(t, plan, 1, rows.Select(func(row int) bool { return row < 2 }))
	distance := 0.0
	for i := range with {
		distance = math.Hypot(distance, float64(with[i]-without[i]))
	}
	if bound := float64(plan.pooling.noisy.Sensitivity); !(distance <= bound && distance >= 0.9*bound) {
		t.Errorf("the patient moves the sum by %v, and the sensitivity is %v", distance, bound)
	}
}
