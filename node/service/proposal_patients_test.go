package service

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/test/require"
	"consilium/node/study/proposal"
	"consilium/node/tables"
	"consilium/node/trainer"
	"consilium/node/trainer/trainertest"
)

func TestAProgramWithPatientsIsNotSent(t *testing.T) {
	bundle := &trainer.Bundle{}
	cfg := trainer.Config{Command: trainertest.Command(), Folder: t.TempDir()}
	require.NoError(t, trainer.Inspect(t.Context(), cfg, bundle, trainer.Start{}))
	filesWith := func(name, sample string) map[string][]byte {
		bundle.Files = []trainer.File{{Name: "sample.csv", Text: sample}}
		text := fmt.Appendf(nil, "name = %q\n[program]\nfile = \"program.toml\"\n", name)
		return map[string][]byte{proposal.StudyFile: text, "program.toml": bundle.Encode()}
	}

	rows := []string{"age,weight,days"}
	for i := range 60 {
		rows = append(rows, fmt.Sprintf("%d,%d,%d", 30+i*7%50, 50+i*11%43, i%9))
	}
	leaky := filesWith("leaky", strings.Join(rows[20:25], "\n"))

	synctest.Test(t, func(t *testing.T) {
		namesTheFile := func(what string, said any) {
			t.Helper()
			if text := fmt.Sprint(said); !strings.Contains(text, "sample.csv contains") || strings.Contains(text, rows[20]) {
				t.Errorf("%s: got %s, want the file's name and none of its rows", what, text)
			}
		}

		f := newFederation(t, 4)
		ctx, home, s := t.Context(), f.Homes[0], f.services[0]
		require.NoError(t, os.WriteFile(filepath.Join(home, "patients.csv"), []byte(strings.Join(rows, "\n")), 0o600))
		settings := "name = \"x\"\nprogram = \"python3\"\ndata = \"patients.csv\"\n"
		require.NoError(t, os.WriteFile(filepath.Join(home, "config.toml"), []byte(settings), 0o600))

		_, err := s.Propose(ctx, Wanted{Files: leaky, Accept: exactly})
		namesTheFile("a proposal before the first snapshot", err)
		_, err = tables.Add(ctx, home, "")
		require.NoError(t, err)
		_, err = s.Propose(ctx, Wanted{Files: leaky, Accept: exactly})
		namesTheFile("a proposal", err)

		// The author of a draft must not learn whether the table has these rows.
		shown, err := s.Propose(ctx, Wanted{Files: leaky, Draft: true, Accept: exactly})
		require.NoError(t, err)
		if shown.Text != "" {
			t.Errorf("the author of a draft reads %q", shown.Text)
		}
		shown, err = s.Show(ctx, "leaky", "")
		require.NoError(t, err)
		namesTheFile("the text of a draft", shown.Text)
		_, err = s.Answer(ctx, "leaky", Reply{Approve: true, Accept: exactly})
		namesTheFile("the approval of a draft", err)

		shown, err = s.Propose(ctx, Wanted{Files: filesWith("invented", rows[0]+"\n1,2,3\n4,5,6\n"), Accept: exactly})
		require.NoError(t, err)
		namesTheFile("a proposal with invented rows", shown.Text)
		f.wait(1, "invented", proposal.Asked)
		if all, err := f.services[1].List(ctx); err != nil || len(all) != 1 {
			t.Errorf("another hospital has heard of %d studies (%v), want 1", len(all), err)
		}
	})
}
