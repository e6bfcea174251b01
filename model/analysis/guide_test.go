package analysis

import (
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/table"
)

// On average over the test patients that nodes may choose, the exact joint network is better than a hospital's own everywhere, even if
// Chur contributes nothing.
func TestAnExactNetworkWinsOnTheGuidesTables(t *testing.T) {
	long.SkipUnlessSlow(t)

	folder := filepath.Join("..", "..", "examples", "guide")
	hospitals := []string{"aachen", "bern", "chur", "dresden"}
	d, err := table.ReadDictionary(filepath.Join(folder, "dictionary.toml"))
	require.NoError(t, err)
	q := question(t, `nnet(readmitted ~ ., decay = 2.5, missing = "typical", hidden = 8, optimiser = "carried-lbfgs")`, Context{Dictionary: d})

	var tables []*table.Table
	for _, name := range hospitals {
		rows, _, err := table.Open(t.Context(), &table.Mapping{File: name + ".csv", Folder: folder}, d)
		require.NoError(t, err)
		tables = append(tables, rows)
	}

	const splits = 30 // in the mean of a few, the sampling error is as large as the gain
	joint := make([]float64, len(tables))
	alone := make([]float64, len(tables))
	for seed := range long.Seeds(t, splits, splits) {
		random := rand.New(rand.NewPCG(seed, 0))
		for _, rows := range tables {
			rows.HeldBack = make([]bool, rows.Rows)
			for i := range rows.HeldBack {
				rows.HeldBack[i] = random.Float64() < 0.34
			}
		}

		known := Together{}.With(Known{}, 0, learn(t, q, slices.Delete(slices.Clone(tables), 2, 3)))
		for i, rows := range tables {
			together, _ := Together{q}.Right(known, rows)
			own, _ := Together{q}.ScoreAlone(t.Context(), rows)
			joint[i] += together
			alone[i] += own.Metrics["accuracy"]
		}
	}

	gain := 0.0
	for i, name := range hospitals {
		gain += (joint[i] - alone[i]) / splits / float64(len(hospitals))
		t.Logf("%s: joint %.3f, alone %.3f", name, joint[i]/splits, alone[i]/splits)
		if alone[i] == 0 || !((joint[i]-alone[i])/splits > 0) {
			t.Errorf("the joint network is no better at %s", name)
		}
	}
	if !(gain >= 0.04) {
		t.Errorf("the mean gain in accuracy is %.3f, want at least 0.04", gain)
	}
}

// Chur's network starts on a plateau. A training that ends as soon as its loss seems settled leaves it with a mean AUC of 0.80 here.
func TestAHospitalsOwnNetworkGetsAFairChance(t *testing.T) {
	long.SkipIfShort(t)

	folder := filepath.Join("..", "..", "examples", "guide")
	d, err := table.ReadDictionary(filepath.Join(folder, "dictionary.toml"))
	require.NoError(t, err)
	rows, _, err := table.Open(t.Context(), &table.Mapping{File: "chur.csv", Folder: folder}, d)
	require.NoError(t, err)
	q := question(t, `nnet(readmitted ~ ., decay = 2.5, hidden = 8, optimiser = "carried-lbfgs")`, Context{Dictionary: d})

	seeds := []uint64{0, 1, 2, 5, 9}
	mean := 0.0
	for _, seed := range seeds {
		random := rand.New(rand.NewPCG(seed, 0))
		rows.HeldBack = make([]bool, rows.Rows)
		for i := range rows.HeldBack {
			rows.HeldBack[i] = random.Float64() < 0.2
		}
		own, _ := Together{q}.ScoreAlone(t.Context(), rows)
		mean += own.AUC[0].Estimate / float64(len(seeds))
	}
	t.Logf("mean AUC %.3f", mean)
	if !(mean >= 0.84) {
		t.Errorf("Chur alone has a mean AUC of %.3f, want at least 0.84", mean)
	}
}
