package testnet

import (
	"slices"
	"testing"

	"consilium/internal/curve"
	"consilium/internal/require"
	"consilium/node/trainer/trainertest"
)

func TestADemoOfAProgramHasAllCurves(t *testing.T) {
	if testing.Short() {
		t.Skip("real nodes and programs")
	}
	o := TrainOptions{Cohort: NoTables(4), Command: trainertest.Command(), Rounds: 3, Faults: []string{"kill:hospital-4@2:commit"}}
	report, err := Train(t.Context(), o, unheard())
	require.NoError(t, err)

	r := report.Training[0]
	if want := []curve.Absence{{Hospital: "hospital-4", From: 2, To: 3}}; !slices.Equal(r.Absences, want) || len(r.Untested) != 1 {
		t.Errorf("absences %v, missing from the test: %v", r.Absences, r.Untested)
	}
	if len(r.Points) != 4 || r.Points[1].Hospitals != 4 || r.Points[2].Hospitals != 3 || len(r.Own) != 4 || len(r.Own[0].Points) != 4 {
		t.Errorf("%+v", r)
	}
}
