package service

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/study/proposal"
	"consilium/node/trainer"
	"consilium/node/trainer/trainertest"
)

func init() { trainertest.Serve() }

// A program comes with a study: it runs where people have approved it, and where the hospital
// runs programs at all.
func TestAProgramIsProposed(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newRealFederation(t, 4)
	command := strings.Join(trainertest.Command(), " ")
	bundle := &trainer.Bundle{Files: []trainer.File{{Name: "train.py", Text: "pass\n"}}}
	cfg := trainer.Config{Command: trainertest.Command(), Folder: t.TempDir()}
	require.NoError(t, trainer.Inspect(t.Context(), cfg, bundle, trainer.Start{}))
	allow := func(i int) {
		require.NoError(t, os.WriteFile(filepath.Join(f.Homes[i], "config.toml"), []byte("name = \"x\"\nprogram = \""+command+"\"\n"),
			0o600))
	}
	for _, i := range []int{0, 1, 2} {
		allow(i)
	}
	text := "name = \"images\"\nrounds = 2\ntick = \"20ms\"\n[program]\nfile = \"program.toml\"\n"
	shown, err := NewClient(f.Homes[0]).Propose(t.Context(), Wanted{
		Person: "L. Keller",
		Files: map[string][]byte{
			proposal.StudyFile: []byte(text), "program.toml": bundle.Encode(),
		},
		Accept: exactly,
	})
	require.NoError(t, err)
	if !strings.Contains(shown.Text, "train.py") || !strings.Contains(shown.Text, "could hide patients' data in the model") {
		t.Error(shown.Text)
	}
	f.wait(3, "images", proposal.Asked)
	client := NewClient(f.Homes[3])
	refused, err := client.Show(t.Context(), "images", "")
	require.NoError(t, err)
	files, err := client.Files(t.Context(), "images") // people can read what they approve
	if err != nil || string(files[proposal.StudyFile]) != firstLine+text || !bytes.Equal(files["program.toml"], bundle.Encode()) {
		t.Fatal(files, err)
	}
	if _, err = client.Answer(t.Context(), "images", Reply{
		Approve: true,
		Hash:    refused.Hash,
		Accept:  exactly,
	}); err == nil || !strings.Contains(err.Error(), "runs no programs of other people. To let it, start the sandbox") {
		t.Fatal(err)
	}
	unpacked, _ := filepath.Glob(filepath.Join(f.Homes[0], "studies", "*", "program", "*"))
	if len(unpacked) > 0 {
		t.Fatal("the program is here before all have approved it")
	}
	allow(3)
	for _, i := range []int{1, 2, 3} {
		f.wait(i, "images", proposal.Asked)
		f.answer(i, "images", true)
	}
	for i := range 4 {
		f.wait(i, "images", proposal.Finished)
	}
	f.sameResults("images", 0, 1, 2, 3)
}
