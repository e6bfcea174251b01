package service

import (
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/base/durable"
	"consilium/internal/test/require"
	"consilium/model/curve"
)

func TestAListNamesTheHospitalsThatItsFiguresLack(t *testing.T) {
	for want, report := range map[string]curve.Report{
		"test AUC 0.80": {},
		"test AUC 0.80, partly without Ash and Oak": {Unlearned: []string{"ash"}, Untested: []string{"ash", "oak"}},
		"test AUC 0.80, without Oak, partly without Ash": {
			Curve: curve.Curve{Points: []curve.Point{{Round: 22}}}, Chosen: 22, End: curve.Finished, Hospitals: []string{"ash", "oak"},
			Absences: []curve.Absence{{Hospital: "ash", From: 2, To: 22}, {Hospital: "oak", From: 1, To: 22}},
		},
	} {
		folder := t.TempDir()
		require.NoError(t, durable.WriteJSON(filepath.Join(folder, curve.ReportFile), []curve.Report{report}))

		d := digest{figures: []string{"test AUC 0.80"}}
		d.nameLacking(folder)
		if got := strings.Join(d.figures, ", "); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAListSaysTestOnlyOfTestPatients(t *testing.T) {
	for tested, want := range map[float64]string{200: "test AUC 0.80", 0: "estimated AUC 0.80"} {
		if got := (testFigures{"auc": 0.8, "nobs.test": tested}).main()[0]; got != want {
			t.Errorf("with %v test patients: got %q, want %q", tested, got, want)
		}
	}
}
