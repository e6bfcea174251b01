package testnet

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"consilium/internal/base/words"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/table"
	"consilium/node/trainer/trainertest"
	"consilium/testnet/cohort"
)

func guideTable(t *testing.T) string {
	file, err := filepath.Abs("../examples/guide/aachen.csv")
	require.NoError(t, err)
	return file
}

// runChecked runs a manifest in virtual time, and requires all its checks to pass.
func runChecked(t *testing.T, manifest string) *Report {
	t.Helper()
	r, err := Run(t.Context(), write(t, manifest, nil), Virtual, silent())
	require.NoError(t, err)
	if len(r.Checks) < 2 {
		t.Errorf("checks: %+v", r.Checks)
	}
	return r
}

func TestManifestTrainsANetworkOnASplitTable(t *testing.T) {
	long.SkipIfShort(t)

	r := runChecked(t, fmt.Sprintf(`data = %q
split = "readmitted:2"
faults = ["kill:2@3+1"]
[study.analysis]
net = "nnet(readmitted ~ age + bmi, hidden = 2, rounds = 2)"
`, guideTable(t)))
	if len(r.Questions.Training) != 1 || len(r.Hospitals) != 4 || len(r.Recoveries) != 1 {
		t.Fatalf("%+v", r)
	}

	out := t.TempDir()
	require.NoError(t, r.WriteResults(out))
	_, err := os.Stat(filepath.Join(out, "report.html"))
	require.NoError(t, err)
}

// The clock of mode virtual keeps running although the programs are real processes.
func TestManifestTrainsAProgramInVirtualTime(t *testing.T) {
	long.SkipIfShort(t)

	t.Setenv("TMPDIR", t.TempDir())
	command := strings.Join(convert(trainertest.Command(), words.Shell), " ")
	r := runChecked(t, fmt.Sprintf("program = %q\nfaults = [\"kill:4@1+2\"]\n[study]\nrounds = 3\n", command))
	if p := r.Program; p.Result.Round != 3 || *p.FedAvg > 1e-5 {
		t.Errorf("%d rounds, %v from FedAvg", p.Result.Round, *p.FedAvg)
	}
	if slices.Contains(r.Rounds[1].Included, "hospital-4") || !slices.Contains(r.Rounds[3].Included, "hospital-4") {
		t.Errorf("rounds: %+v", r.Rounds)
	}
	if logs := temporaries(t); len(logs) > 0 {
		t.Errorf("the folders %v are left", logs)
	}
}

// Nodes read the same values as the cohort has in memory.
func TestWrittenTablesAreReadUnchanged(t *testing.T) {
	for _, dictionary := range []string{"", "../examples/guide/dictionary.toml"} {
		c, err := cohort.Read(t.Context(), dictionary, []string{guideTable(t)}, cohort.Asked{})
		require.NoError(t, err)
		files, err := c.WriteTables(t.TempDir())
		require.NoError(t, err)
		text, err := c.DictionaryText()
		require.NoError(t, err)
		d, err := table.ParseDictionary(text)
		require.NoError(t, err)

		for i, file := range files {
			m, err := table.ReadMapping(file)
			require.NoError(t, err)
			read, report, err := table.Open(t.Context(), m, d)
			require.NoError(t, err)
			require.NoError(t, report.Err())
			if variables := c.Variables(); !reflect.DeepEqual(read.CSV(variables), c.Tables[i].CSV(variables)) {
				t.Errorf("dictionary %q: the rows of %s have changed", dictionary, c.Names[i])
			}
		}
	}
}
