package service

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/budget"
	"consilium/node/job"
	"consilium/node/policy"
	"consilium/node/record"
	"consilium/node/results"
	"consilium/node/study/proposal"
	"consilium/node/trainer"
	"consilium/node/trainer/trainertest"
)

func TestEachApproverStatesTheMostExamplesOfAPatient(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newRealFederation(t, 3)
	f.packProgram()
	for i := range f.services {
		f.alter(i, func(s *Service) { s.writeResults = job.Place.Write })
	}
	require.NoError(t, os.WriteFile(filepath.Join(f.Homes[2], policy.File), []byte("require.noise = true\n"), 0o600))
	bundle := &trainer.Bundle{}
	cfg := trainer.Config{Command: trainertest.Command(), Folder: t.TempDir()}
	require.NoError(t, trainer.Inspect(t.Context(), cfg, bundle, trainer.Start{Settings: map[string]any{"clips": true, "examples": 500}}))
	files := map[string][]byte{"program.toml": bundle.Encode(), proposal.StudyFile: []byte("name = 'scans'\nrounds = 2\ntick = '20ms'\n" +
		"[privacy]\nepsilon = 3\n[program]\nfile = 'program.toml'\n[program.settings]\nclips = true\nexamples = 500\n")}

	if _, err := f.services[0].Propose(t.Context(), Wanted{Files: files}); err == nil || !strings.Contains(err.Error(), "--examples-per-patient") {
		t.Fatalf("got %v, want a request for the statement", err)
	}
	shown, err := f.services[0].Propose(t.Context(), Wanted{Files: files, Accept: []string{Examples("1")}})
	require.NoError(t, err)
	if text := strings.ToLower(shown.Text); !strings.Contains(text, "protects each example") || strings.Contains(text, "each patient") {
		t.Errorf("approvers read:\n%s", shown.Text)
	}

	for _, c := range []struct {
		hospital int
		codes    []string
		refusal  string
	}{
		{1, nil, "--examples-per-patient"},
		{1, []string{Exact, BeyondBudget, AskedExamples}, "--examples-per-patient"},
		{1, []string{Examples("-1")}, "--examples-per-patient"},
		{1, []string{Examples("5"), Exact}, "--beyond-budget"},
		{1, []string{Examples("5"), BeyondBudget}, ""},
		{2, []string{Examples("2"), BeyondBudget}, "with noise only"},
		{2, []string{Examples("1")}, ""},
	} {
		f.look(c.hospital, shown.Hash, func(*Listed) bool { return true })
		_, err := f.services[c.hospital].Answer(t.Context(), "scans", Reply{Approve: true, Hash: shown.Hash, Accept: c.codes})
		if (err == nil) != (c.refusal == "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
			t.Fatalf("%+v: got %v", c, err)
		}
	}

	for i, isApart := range []bool{false, true, false} {
		f.wait(i, "scans", proposal.Finished)
		done := f.until(i, "scans", "has results", func(l Listed) bool { return l.Results != "" })
		_, err := results.ReadTrained(done.Results) // as predict does
		require.NoError(t, err)
		if shown, err := f.services[i].Show(t.Context(), "scans", ""); err != nil || strings.Contains(shown.Text, job.AskForStatement) {
			t.Errorf("the finished study still asks for a statement (%v)", err)
		}

		balance := await.State(t, "the study is charged", func() (budget.Balance, bool) {
			b, err := budget.ReadBalance(f.Homes[i])
			return b, err == nil && (b.Spent > 0 || b.Apart != nil)
		})
		if (balance.Apart != nil) != isApart || (balance.Spent == 0) != isApart {
			t.Errorf("hospital %d: %s", i+1, balance)
		}

		events, err := record.Read(f.Homes[i])
		require.NoError(t, err)
		for _, e := range events {
			if strings.Contains(e.Sentence(), "each patient") {
				t.Errorf("the record says: %s", e.Sentence())
			}
		}
	}
}
