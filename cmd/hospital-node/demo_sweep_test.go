package main

import (
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/testnet"
)

// sweepManifest returns the manifest of a command line of demo.
func sweepManifest(t *testing.T, args ...string) (testnet.Manifest, error) {
	t.Helper()
	d, _, err := parseDesign(t, demoCommand, strings.Join(args, " "))
	if err != nil {
		return testnet.Manifest{}, err
	}
	return d.manifest(d.tables)
}

// Every flag that demo accepts beside --away reaches the manifest.
func TestNoFlagOfASweepIsIgnored(t *testing.T) {
	table := filepath.Join("..", "..", "examples", "guide", "bern.csv")
	for base, flags := range map[string][]string{
		"--away 0.1 --task pima": {"--data d"},
		"--away 0.1": {
			"--task pima", "--model mlp", "--hospitals 5", "--seed 2", "--scheme masked", "--trainer newton", "--rounds 3", "--rate 2",
			"--test-fraction 0", "--drop 1@1", "--fault slow:1@1", "--tolerate-dropouts 0", "--outage 1h", "--step 2m", "--runs 2", "--privacy 1",
		},
		"--away 0.1 --program train " + table: {
			"--split sex:1", "--dictionary d.toml", "--setting a=1", "--optimiser adam", "--warmup 1", "--schedule cosine", "--decay 0.1",
			"--batch 8", "--rank 2", "--sampling 0.2", "--clip 1", "--norm auto", "--update-bits 8", "--local-steps 2", "--rounds 3", "--rate 2",
		},
	} {
		without, err := sweepManifest(t, strings.Fields(base)...)
		require.NoError(t, err)
		for _, flag := range flags {
			with, err := sweepManifest(t, strings.Fields(base+" "+flag)...)
			require.NoError(t, err)
			if reflect.DeepEqual(with, without) {
				t.Errorf("%s is ignored beside %s", flag, base)
			}
		}
	}
}

func TestFlagsThatDoNotGoWithASweep(t *testing.T) {
	for args, want := range map[string]string{
		"--runs 3":                  "--runs only applies to a sweep",
		"--away 0.1 --passive":      "--passive does not apply to a sweep",
		"--away 0.1 --mode process": "--mode process",
		"--away 0.1 --runs 0":       "--runs 0",
	} {
		if _, err := sweepManifest(t, strings.Fields(args)...); exitCode(err) != exitInput || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an input error with %q", args, err, want)
		}
	}
}

func TestASweepPrintsItsAnswerAndStops(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	w := newWorkspace(t, "dropouts")
	printed := w.run(exitOK, "sim patients.csv --outcome readmitted --model mlp --scheme paillier --hospitals 8 --split readmitted:0.3 "+
		"--away 0,0.1,0.3 --runs 2 --out sweep")
	expectAtMost(t, printed, 14, 130)
	w.expect(printed, "h for all hospitals, and then takes", "the real absence meanwhile is 1", "ε = 3", "Paillier is a stand-in", "The event is")
	w.expect(w.read("sweep/report.html"), "the real absence meanwhile is 1", "rows in the file", "Split by readmitted")
}
