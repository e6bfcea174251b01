package service

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/node/job"
	"consilium/node/results"
	"consilium/node/study/proposal"
)

func TestValidationKnowsTheTrainingPatients(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newRealFederation(t, 3)
	folder := f.packProgram()
	require.NoError(t, os.WriteFile(filepath.Join(folder, "d.toml"), []byte(askedDictionary), 0o600))
	for i := range 3 {
		f.addTable(i, 150)
		f.alter(i, func(s *Service) { s.writeResults = job.Place.Write })
	}

	const keys = "dictionary = \"d.toml\"\n"
	run := func(more, programKeys string) (hash string, r curve.Report) {
		hash = f.runProgram(folder, keys+more, programKeys)
		for i := range 3 {
			f.look(i, hash, func(l *Listed) bool { return l.Results != "" && l.State == proposal.Finished })
		}
		reports, err := f.services[1].Training(t.Context(), hash, 0)
		require.NoError(t, err)
		return hash, reports[0]
	}

	training, _ := run("rounds = 1\n", "")
	if got := f.read(1, training).Summary; !regexp.MustCompile(`^Trains with .*: test \w+ \d`).MatchString(got) {
		t.Errorf("the training is listed as %q, want its program and a test figure", got)
	}
	start := fmt.Sprintf("start = %q\n", training[:16])
	if _, r := run(start, "validate = true\n"); !strings.Contains(r.Text(), `was trained on patients of this federation, in the study "images"`) {
		t.Error(r.Text())
	}

	if _, err := f.proposeProgramWith(folder, keys+start+"test_fraction = 0.5\n", "validate = true\n"); err == nil ||
		!strings.Contains(err.Error(), "held out only 0.34") {
		t.Errorf("a validation on more patients than were held out: %v", err)
	}

	// Without a dropout there is no other model, so the result stands in for it.
	start = fmt.Sprintf("start = \"%s/other\"\n", training[:16])
	if _, err := f.proposeProgramWith(folder, keys+start, ""); err == nil || !strings.Contains(err.Error(), "has kept no other model") {
		t.Errorf("a start from a model that was not kept: %v", err)
	}
	kept := f.look(0, training, func(*Listed) bool { return true }).Results
	require.NoError(t, os.Rename(filepath.Join(kept, results.TensorsFile), filepath.Join(kept, results.OtherFile)))

	validation, r := run(start+"test_fraction = 0.34\n", "validate = true\n")
	if text := r.Text(); strings.Contains(text, "was trained on") || !strings.Contains(text, "Only the test patients") {
		t.Error(text)
	}

	// Only the proposer has the other model, and so can say whose it is.
	for i, want := range []string{training[:12] + ").", "has no such results"} {
		shown, err := f.services[i].Read(t.Context(), validation, "")
		require.NoError(t, err)
		if !strings.Contains(shown.Provenance.Start, want) || !strings.Contains(shown.Text, shown.Provenance.Start) {
			t.Errorf("hospital %d reads that the study starts from %q, want %q", i+1, shown.Provenance.Start, want)
		}
	}

	counts, err := f.heldOut(1, training)
	require.NoError(t, err)
	spec, _ := f.stored(1, validation)
	j, err := job.New(t.Context(), f.services[1].place(), spec, "")
	require.NoError(t, err)
	if counts["yes"] != j.Patients.Rows || counts["no"] == 0 {
		t.Errorf("%d patients are validated, and the training has marked %v", j.Patients.Rows, counts)
	}
}

func TestAValidationOfAScalerNeedsATrainedModel(t *testing.T) {
	f := newFederation(t, 3)
	for keys, isRefused := range map[[2]string]bool{
		{"validate = true\n", "scalers = [['age']]\n"}: true,
		{"validate = true\n", ""}:                      false,
		{"", "scalers = [['age']]\n"}:                  false,
	} {
		_, err := f.services[0].Propose(t.Context(), Wanted{Files: programFiles("check", keys[0], keys[1]), Draft: true, Accept: exactly})
		if (err != nil) != isRefused || isRefused && !strings.Contains(err.Error(), "name one with start") {
			t.Errorf("the keys %q give %v, want a refusal: %v", keys, err, isRefused)
		}
	}
}
