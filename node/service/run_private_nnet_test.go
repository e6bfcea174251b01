package service

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/privacy"
	"consilium/node/budget"
	"consilium/node/job"
	"consilium/node/policy"
	"consilium/node/study/proposal"
	"consilium/node/tables"
	"consilium/protocol"
)

// TestAPrivateNetworkFromProposalToResults has hospitals that require noise, patients with two rows, and a hospital that crashes.
func TestAPrivateNetworkFromProposalToResults(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		f.end(3)
		gone := make(chan struct{})
		f.hook = func(_ context.Context, round uint64, _ protocol.Phase) error {
			if round < 3 {
				return nil
			}
			close(gone)
			return errors.New("a crash")
		}
		f.start(3)
		f.hook = nil

		for i, home := range f.Homes {
			text := []byte("patient_id,age,sex\n")
			folder := t.TempDir()
			for row := range 800 {
				text = fmt.Appendf(text, "P%d,%d,%s\n", row/2, 30+(7*row+i)%50, []string{"f", "m"}[row/2%2])
			}
			require.NoError(t, os.WriteFile(filepath.Join(folder, "visits.csv"), text, 0o600))
			require.NoError(t, os.WriteFile(filepath.Join(folder, "table.toml"), []byte("file = \"visits.csv\"\nrow = \"all\"\n"), 0o600))
			require.NoError(t, os.WriteFile(filepath.Join(home, policy.File), []byte("[require]\nnoise = true\n"), 0o600))
			_, err := tables.Add(t.Context(), home, filepath.Join(folder, "table.toml"))
			require.NoError(t, err)
			f.alter(i, func(s *Service) { s.writeResults = job.Place.Write })
		}

		const text = "name = \"net\"\ndictionary = \"d.toml\"\ntick = \"20ms\"\n[privacy]\nepsilon = 3\n[analysis]\n" +
			"Q = \"nnet(sex ~ age, hidden = 2, rounds = 5)\"\n"
		files := map[string][]byte{proposal.StudyFile: []byte(text), "d.toml": []byte(askedDictionary)}
		_, err := NewClient(f.Homes[0]).Propose(t.Context(), Wanted{Files: files})
		require.NoError(t, err)
		f.wait(1, "net", proposal.Asked)
		shown, err := NewClient(f.Homes[1]).Show(t.Context(), "net", "")
		require.NoError(t, err)
		for _, want := range []string{"800 rows of 400 patients", "by DP-SGD", "At most 5 steps", "3 or more hospitals"} {
			if !strings.Contains(shown.Text, want) {
				t.Errorf("%q is missing in:\n%s", want, shown.Text)
			}
		}

		f.answerAll("net", 1, 2, 3)
		<-gone
		f.end(3)
		f.wait(0, "net", proposal.Finished)
		f.start(3)
		await.Until(t, "the last hospital has finished", func() bool { return f.wait(3, "net", proposal.Finished).Results != "" })
		await.Until(t, "the first hospital has results", func() bool { return f.wait(0, "net", proposal.Finished).Results != "" })

		for _, i := range []int{0, 3} { // the crash has not made it pay twice
			rho, err := budget.Spent(f.Homes[i])
			if want := privacy.Rho(3, budget.Delta); err != nil || rho < 0.9*want || rho > 1.01*want {
				t.Errorf("hospital %d has spent ρ = %v, want %v: %v", i+1, rho, want, err)
			}
		}
		for file, want := range map[string]string{
			"results.json": "Noise protects each patient", "index.html": "H4 was missing", "model-1.json": `"hidden"`, "here.csv": "accuracy",
		} {
			data, err := os.ReadFile(filepath.Join(f.Homes[0], "results", "net", file))
			if err != nil || !strings.Contains(string(data), want) {
				t.Errorf("%s lacks %s: %v", file, want, err)
			}
		}
	})
}
