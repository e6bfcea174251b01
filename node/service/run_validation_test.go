package service

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/job"
	"consilium/node/results"
	"consilium/node/trainer"
	"consilium/node/trainer/trainertest"
)

// runProgram proposes a study with these keys below [program], and has the other hospitals approve it.
func (f *federation) runProgram(folder, keys, programKeys string) (hash string) {
	f.t.Helper()
	hash, err := f.proposeProgramWith(folder, keys, programKeys)
	require.NoError(f.t, err)

	for i := 1; i < len(f.services); i++ {
		f.answer(i, hash, true)
	}
	return hash
}

// The model is too large for the bundle, and no hospital's program would make it.
func TestAModelTravelsAndIsValidated(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newRealFederation(t, 3)
	folder := f.packProgram()
	bundle := &trainer.Bundle{}
	cfg := trainer.Config{Command: trainertest.Command(), Folder: t.TempDir()}
	require.NoError(t, trainer.Inspect(t.Context(), cfg, bundle, trainer.Start{Settings: map[string]any{"values": 20_000, "first": 7}}))
	require.NoError(t, bundle.SaveInitial(filepath.Join(folder, "program.toml")))
	require.NoError(t, os.WriteFile(filepath.Join(folder, "program.toml"), bundle.Encode(), 0o600))
	for i := range f.services {
		f.alter(i, func(s *Service) { s.writeResults = job.Place.Write })
	}

	hash := f.runProgram(folder, "", "validate = true\n[program.settings]\nvalues = 20000\n")
	done := f.look(2, hash, func(l *Listed) bool { return l.Results != "" })

	reports, err := f.services[2].Training(t.Context(), hash, 0)
	require.NoError(t, err)
	if r := reports[0]; r.Round() != 0 || r.Points[0].Tested != 30 || r.Points[0].Metrics["loss"] != 0.5 {
		t.Error(r.Text())
	}
	model, err := results.ReadTrained(done.Results)
	require.NoError(t, err)
	if want := "\x00\x00\xe0\x40"; string(model.Values[:4]) != want {
		t.Errorf("the model begins with %q, and the proposer's with %q", model.Values[:4], want)
	}

	sets, err := job.EarlierSets(t.Context(), f.Homes[2], true)
	if err != nil || len(sets) != 1 {
		t.Errorf("later studies are not held to the validation's set of hospitals: %v, %v", sets, err)
	}
}

func TestAProgramIsProposedWithoutItsUntrainedModel(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newRealFederation(t, 3)
	folder := f.packProgram()
	bundle := &trainer.Bundle{}
	cfg := trainer.Config{Command: trainertest.Command(), Folder: t.TempDir()}
	require.NoError(t, trainer.Inspect(t.Context(), cfg, bundle, trainer.Start{Settings: map[string]any{"values": 20_000}}))
	require.NoError(t, bundle.SaveInitial(filepath.Join(t.TempDir(), "program.toml")))
	require.NoError(t, os.WriteFile(filepath.Join(folder, "program.toml"), bundle.Encode(), 0o600))

	hash := f.runProgram(folder, "rounds = 1\n", "[program.settings]\nvalues = 20000\n")
	f.look(1, hash, func(l *Listed) bool { return l.Results != "" })

	shown, err := NewClient(f.Homes[1]).Show(t.Context(), hash, "")
	require.NoError(t, err)
	if want := "The untrained model does not come with this study."; !strings.Contains(shown.Text, want) {
		t.Errorf("got %v, want it to contain %q", shown.Text, want)
	}
}

func TestStatusAndMetricsShowAFailingProgram(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newRealFederation(t, 4)
	folder := f.packProgram()
	require.NoError(t, os.WriteFile(filepath.Join(f.Homes[3], "config.toml"), []byte("name = \"x\"\nprogram = \"./missing\"\n"), 0o600))
	hash := f.runProgram(folder, "rounds = 100000\n", "")

	warns := func(i int) bool {
		return slices.ContainsFunc(f.Hospital(i).Status().Warnings, func(w string) bool { return strings.Contains(w, "./missing") })
	}
	isZero := func(i int) bool {
		answer := httptest.NewRecorder()
		f.Hospital(i).Monitor().ServeHTTP(answer, httptest.NewRequest(http.MethodGet, "/metrics", nil))
		return strings.Contains(answer.Body.String(), "\nconsilium_program_failures 0\n")
	}
	await.Until(t, "the status names the failure", func() bool { return warns(3) })
	if isZero(3) || !isZero(0) || warns(0) {
		t.Errorf("%d failures at the failing hospital, and %d at another", f.Hospital(3).Status().Failing, f.Hospital(0).Status().Failing)
	}

	f.answer(3, hash, false)
	await.Until(t, "the warning ends with the hospital's part in the study", func() bool { return !warns(3) && isZero(3) })
}
