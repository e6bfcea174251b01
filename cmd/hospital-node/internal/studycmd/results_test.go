package studycmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/test/require"
	"consilium/node/job"
	"consilium/node/study"
	"consilium/node/trainer"
	"consilium/node/trainer/trainertest"
	"consilium/protocol"
)

func init() { trainertest.Serve() }

func TestPredictIsAdvisedOnlyForAModelThatItCanUse(t *testing.T) {
	for _, c := range []struct{ method, outcome, want string }{
		{"fit", "ill", "hospital-node predict new.csv"},
		{"fit", "", "consilium.load(model, "},
		{"", "", "hospital-node predict new.csv"}, // a program with its own loop may answer a request to predict
	} {
		home := t.TempDir()
		write := func(name, text string) string {
			file := filepath.Join(home, name)
			require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
			return file
		}

		bundle := &trainer.Bundle{}
		cfg := trainer.Config{Command: trainertest.Command(), Folder: home}
		require.NoError(t, trainer.Inspect(t.Context(), cfg, bundle, trainer.Start{}))
		bundle.Method = c.method
		bundle.Outcome = c.outcome
		write("program.toml", string(bundle.Encode()))
		write("dictionary.toml", "[variable]\nill = { levels = ['no', 'yes'] }\n")

		s, err := study.Read(write("study.toml", "name = 'pilot'\ndictionary = 'dictionary.toml'\n[program]\nfile = 'program.toml'\n"))
		require.NoError(t, err)
		plan, err := s.ExternalPlan(protocol.Thresholds{Parties: 4})
		require.NoError(t, err)
		state, err := trainer.New(t.Context(), plan, trainer.Config{}).Start()
		require.NoError(t, err)
		folder := filepath.Join(home, "results")
		require.NoError(t, job.Place{Home: home}.Write(folder, s, state))

		var printed strings.Builder
		adviseOnModel(&cli.App{Stdout: &printed}, home, folder, "0123456789ab")
		if !strings.Contains(printed.String(), c.want) {
			t.Errorf("method %q, outcome %q: want %q in\n%s", c.method, c.outcome, c.want, &printed)
		}
	}
}
