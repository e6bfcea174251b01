package service

import (
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/base/durable"
	"consilium/internal/model/curve"
	"consilium/internal/test/require"
)

func TestAListNamesTheHospitalsThatItsFiguresLack(t *testing.T) {
	for want, report := range map[string]curve.Report{
		"test AUC 0.80": {},
		"test AUC 0.80, partly without Ash and Oak": {Unlearned: []string{"ash"}, Untested: []string{"ash", "oak"}},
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
