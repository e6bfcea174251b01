package analysis

import (
	"crypto/sha256"
	"encoding/hex"
	"math"
	"math/rand/v2"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model"
	"consilium/model/table"
)

const heapCall = "nnet(died ~ marker + age, adaptive = TRUE, revision = 6)"

// markerTables returns four hospitals with 6,000 patients in all, whose log-odds of death depend on the marker alone.
func markerTables(marker func(*rand.Rand) float64, logOdds func(marker float64) float64) (tables []*table.Table) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 4 {
		rows := &table.Table{Dictionary: rangeless, Rows: 1500, Columns: map[string][]float64{}}
		for range rows.Rows {
			x := marker(random)
			rows.Columns["marker"] = append(rows.Columns["marker"], x)
			rows.Columns["age"] = append(rows.Columns["age"], float64(30+random.IntN(60)))
			rows.Columns["died"] = append(rows.Columns["died"], math.Floor(model.Sigmoid(logOdds(x))+random.Float64()))
		}
		tables = append(tables, rows)
	}
	return tables
}

// mixed gives a percentage of the patients one value.
func mixed(percent int, value float64, others func(*rand.Rand) float64) func(*rand.Rand) float64 {
	return func(random *rand.Rand) float64 {
		if random.IntN(100) < percent {
			return value
		}
		return others(random)
	}
}

func wholeBetween(low, high int) func(*rand.Rand) float64 {
	return func(random *rand.Rand) float64 { return float64(low + random.IntN(high-low+1)) }
}

func TestAdaptiveModelKeepsTheSlopeBesideAHeap(t *testing.T) {
	long.SkipIfShort(t)

	for name, c := range map[string]struct {
		percent, heap, near, far int
	}{
		"coma scale":  {94, 15, 14, 3},
		"dose":        {92, 0, 1, 100},
		"oxygen":      {90, 21, 24, 100},
		"saturation":  {92, 100, 99, 75},
		"daily tasks": {90, 100, 95, 0},
	} {
		logOdds := func(x float64) float64 { return 5*(x-float64(c.heap))/float64(c.far-c.heap) - 3 }
		tables := markerTables(mixed(c.percent, float64(c.heap), wholeBetween(min(c.near, c.far), max(c.near, c.far))), logOdds)

		// The true risks at a quarter and at three quarters of the way are 0.15 and 0.68.
		at := func(share float64) float64 { return float64(c.heap) + share*float64(c.far-c.heap) }
		patients := &table.Table{Dictionary: rangeless, Rows: 2, Columns: map[string][]float64{"marker": {at(0.25), at(0.75)}, "age": {60, 60}}}
		isRight := func(risks []float64) bool { return math.Abs(risks[0]-0.15) <= 0.12 && math.Abs(risks[1]-0.68) <= 0.12 }

		if risks := adaptiveAnswer(t, heapCall, 3, tables).Model.Predict(patients); !isRight(risks) {
			t.Errorf("%s: the risks are %.2f, want about 0.15 and 0.68", name, risks)
		}
	}
}

func TestTheBoundForHeapsSparesOtherNumbers(t *testing.T) {
	long.SkipIfShort(t)

	normal := func(mean, sd float64) func(*rand.Rand) float64 {
		return func(random *rand.Rand) float64 { return mean + sd*random.NormFloat64() }
	}
	for name, c := range map[string]struct {
		marker func(*rand.Rand) float64
		spread float64 // of the usual values
	}{
		"narrow":           {normal(7.3, 0.08), 0.08},
		"skewed":           {func(random *rand.Rand) float64 { return math.Exp(normal(3, 2)(random)) }, 100},
		"1 % of 9999":      {mixed(1, 9999, normal(1, 0.3)), 0.3},
		"5 % of 999":       {mixed(5, 999, normal(60, 12)), 12},
		"4 % another unit": {mixed(4, 98, normal(37, 0.7)), 0.7},
	} {
		got := adaptiveAnswer(t, heapCall, 3, markerTables(c.marker, func(float64) float64 { return -1 })).Network.SD[0]
		if !(got >= c.spread/2 && got <= 2*c.spread) {
			t.Errorf("%s: the spread is %v, want about %v", name, got, c.spread)
		}
	}
}

func TestSameBitsBesideAHeap(t *testing.T) {
	tables := markerTables(mixed(92, 100, wholeBetween(75, 99)), func(float64) float64 { return 0 })
	state, err := trainWithNoise(t, privateNetwork(t, rangeless, heapCall, 3, 4), tables, 1, nil).MarshalBinary()
	require.NoError(t, err)

	digest := sha256.Sum256(state)
	if got, want := hex.EncodeToString(digest[:8]), "ea73ca7c4b6af0d5"; got != want {
		t.Errorf("what is known has the hash %s, want %s", got, want)
	}
}
