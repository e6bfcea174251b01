package service

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/node/budget"
	"consilium/node/study/proposal"
	"consilium/node/tables"
)

// defaultTraining returns the files of a table's private training, with further keys.
func defaultTraining(name, keys string, epsilon float64) map[string][]byte {
	text := fmt.Sprintf("%sname = %q\ndictionary = 'd.toml'\ntick = '20ms'\n[privacy]\nepsilon = %v\n[analysis]\n"+
		"Q = 'nnet(old ~ age, adaptive = TRUE, revision = 6)'\n", keys, name, epsilon)
	return map[string][]byte{proposal.StudyFile: []byte(text), "d.toml": []byte(askedDictionary)}
}

// federationWithTables starts members that write real results, of which the first four have patients.
func federationWithTables(t *testing.T, members int) *federation {
	f := newFederation(t, members)
	f.realResults = true
	for i := range members {
		f.end(i)
		if i < 4 {
			f.addTable(i, 200)
		}
		f.start(i)
	}
	return f
}

// agree has the first member propose a study, and all others approve it.
func (f *federation) agree(files map[string][]byte) {
	f.t.Helper()
	shown, err := NewClient(f.Homes[0]).Propose(f.t.Context(), Wanted{Files: files})
	require.NoError(f.t, err)
	for i := 1; i < len(f.Homes); i++ {
		f.wait(i, shown.Name, proposal.Asked)
		f.answer(i, shown.Name, true)
	}
}

func (f *federation) resultsAt(i int, name string) *Results {
	f.t.Helper()
	f.wait(i, name, proposal.Finished)
	return await.State(f.t, "the results are written", func() (*Results, bool) {
		results, err := NewClient(f.Homes[i]).Results(f.t.Context(), name, ResultsView{IsVerbose: true})
		return results, err == nil
	})
}

func TestAPrivateTrainingGoesOnWithoutAHospitalThatLeaves(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	lose := func(f *federation) { f.end(3) }
	withdraw := func(f *federation) { f.answer(3, "net", false) }
	for name, c := range map[string]struct {
		scheme string
		round  uint64
		leave  func(*federation)
		wait   string
	}{
		"it is lost in the count":       {"shamir", 0, lose, "1m"},
		"it is lost in the second sum":  {"masked", 1, lose, "1m"},
		"it withdraws in the third sum": {"shamir", 2, withdraw, "24h"},
		"it withdraws in a gradient":    {"masked", 14, withdraw, "24h"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := federationWithTables(t, 4)
				stalled := f.stall(3, c.round)
				f.agree(defaultTraining("net", fmt.Sprintf("scheme = %q\nwait = %q\n", c.scheme, c.wait), 3))
				stalled()
				if l := f.wait(0, "net", proposal.Running); !l.EndsWithoutUs || f.wait(1, "net", proposal.Running).EndsWithoutUs {
					t.Error("the proposer's no must end the study, and no other")
				}
				c.leave(f)

				results := f.resultsAt(0, "net")
				if !strings.Contains(string(results.Answers), `"model"`) || results.Attendance.Missing[0].Hospital != "h4" {
					t.Errorf("want a model without h4, got %+v and:\n%s", results.Attendance, results.Text)
				}
			})
		})
	}
}

func TestACountThatFindsTooFewEndsTheStudyAndNamesTheAbsent(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := federationWithTables(t, 4)
		stalled := f.stall(3, 0)
		f.agree(defaultTraining("few", "wait = '1m'\n", 0.05))
		stalled()
		f.end(3)
		if text := f.resultsAt(0, "few").Text; !strings.Contains(text, "too few patients") || !strings.Contains(text, "H4 was missing") {
			t.Errorf("the results lack the reason, or the absent hospital:\n%s", text)
		}
		if got := countCharges(f.Homes[0]); got != 1 {
			t.Errorf("%d sums were charged, want the count alone", got)
		}

		// That count does not bar the hospital from the next study.
		f.start(3)
		f.wait(3, "few", proposal.Finished)
		f.agree(defaultTraining("again", "", 3))
		if missing := f.resultsAt(0, "again").Attendance; missing != nil {
			t.Errorf("the next study lacks %+v", missing)
		}
	})
}

func TestAHelperAddsNoPatientsToAPrivateTrainingAndPaysNothing(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	for name, table := range map[string]string{
		"it has no table":     "",
		"its table fits":      "age,sex\n" + strings.Repeat("70,f\n71,m\n", 2000),
		"its table is unlike": "price,colour\n" + strings.Repeat("3,red\n4,blue\n", 50),
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := federationWithTables(t, 5)
				if table != "" {
					file := filepath.Join(t.TempDir(), "table.csv")
					require.NoError(t, os.WriteFile(file, []byte(table), 0o600))
					_, err := tables.Add(t.Context(), f.Homes[4], file)
					require.NoError(t, err)
				}
				f.agree(defaultTraining("net", "helpers = ['h5']\n", 3))

				if results := f.resultsAt(4, "net"); results.Attendance != nil || slices.Contains(results.Hospitals, "h5") {
					t.Errorf("the results are about %v, and lack %+v", results.Hospitals, results.Attendance)
				}
				reports, err := curve.Read(f.wait(4, "net", proposal.Finished).Results)
				require.NoError(t, err)
				if first := reports[0].Points[1]; first.Hospitals != 4 || !(first.Examples < 2000) {
					t.Errorf("the first step has %d patients of %d hospitals, want about 800 of 4", first.Examples, first.Hospitals)
				}
				if spent, err := budget.Spent(f.Homes[4]); spent != 0 || err != nil {
					t.Errorf("the helper has spent ρ = %v: %v", spent, err)
				}
			})
		})
	}
}
