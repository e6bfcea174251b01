package testnet

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/node/trainer"
	"consilium/node/trainer/trainertest"
	"consilium/testnet/cohort"
)

func TestADemoOfAProgramHasAllCurves(t *testing.T) {
	long.SkipIfShort(t)

	o := TrainOptions{Cohort: cohort.NoTables(4), Command: trainertest.Command(), Rounds: 3, Faults: []string{"kill:hospital-4@2:commit"}}
	report, err := Train(t.Context(), o, quietOptions())
	require.NoError(t, err)

	r := report.Training[0]
	if want := []curve.Absence{{Hospital: "hospital-4", From: 2, To: 3}}; !slices.Equal(r.Absences, want) || len(r.Untested) != 1 {
		t.Errorf("absences %v, missing from the test: %v", r.Absences, r.Untested)
	}
	if len(r.Points) != 4 || r.Points[1].Hospitals != 4 || r.Points[2].Hospitals != 3 || len(r.Own) != 4 || len(r.Own[0].Points) != 4 {
		t.Errorf("%+v", r)
	}
}

func TestADemoKeepsEachHospitalsOwnTensors(t *testing.T) {
	x := &programTraining{Cohort: cohort.NoTables(3), OwnDir: t.TempDir(), dir: t.TempDir()}
	require.NoError(t, os.Mkdir(x.privateDir(2), 0o700))
	for file, text := range map[string]string{trainer.OwnFileOf(1): "best", trainer.OwnFile: "last"} {
		require.NoError(t, os.WriteFile(filepath.Join(x.privateDir(2), file), []byte(text), 0o600))
	}

	course := &trainer.Course{Points: []curve.Point{{Round: 5}}, Chosen: 1}
	require.NoError(t, x.saveOwn(course))
	for file, want := range map[string]string{"own.safetensors": "best", "last-own.safetensors": "last"} {
		if got, err := os.ReadFile(filepath.Join(x.OwnDir, x.Names[1], file)); string(got) != want {
			t.Errorf("%s has %q: %v", file, got, err)
		}
	}
	if folders, _ := os.ReadDir(x.OwnDir); len(folders) != 1 {
		t.Errorf("hospitals without own tensors have folders: %v", folders)
	}
}

func TestANetworkTrainsOnWithoutAHospital(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	m := asking(t, "synthetic", "nnet(age ~ sex, rounds = 6)")
	m.Faults = []string{"kill:north@7:commit"}
	report, err := askNodes(t, m, Options{})
	require.NoError(t, err)
	if r := report.Training[0]; len(r.Absences) != 1 || r.Absences[0].To != 6 || r.End != curve.Finished || report.AggregateError != 0 {
		t.Error(r.Text())
	}

	for want, faults := range map[string][]string{
		"would not come back": {"kill:north@0:commit"},
		"loses its quorum for good, since it needs 3 of the 4 hospitals and 2": {"kill:north@7:commit", "kill:south@8:commit"},
	} {
		m.Faults = faults
		_, err := askNodes(t, m, Options{})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: %v, want an error with %q", faults, err, want)
		}
	}
}
