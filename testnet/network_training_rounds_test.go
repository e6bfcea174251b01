package testnet

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"consilium/internal/base/words"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/study"
	"consilium/node/trainer/trainertest"
)

// trainings returns a manifest for each kind of study that trains, with five rounds of training and one fault.
func trainings(t *testing.T, fault string) map[string]string {
	faults := fmt.Sprintf("faults = [%q]\n", fault)
	command := strings.Join(convert(trainertest.Command(), words.Shell), " ")
	return map[string]string{
		"task":    faults + "[study]\ntask = \"synthetic\"\nrounds = 5\n",
		"program": faults + fmt.Sprintf("program = %q\n[study]\nrounds = 5\n", command),
		"nnet": faults + fmt.Sprintf("data = %q\n[study.analysis]\nnet = \"nnet(readmitted ~ age + bmi, hidden = 2, rounds = 5)\"\n",
			guideTable(t)),
	}
}

// runPrinting runs a manifest. It returns the training rounds that lack a hospital, numbered as the lines of progress do, and those lines.
func runPrinting(t *testing.T, manifest, mode string) (incomplete []int, printed string) {
	t.Helper()
	var lines strings.Builder
	progress := progressInto(&lines, false)
	opt := silent()
	opt.Tell = func(e Event) {
		before := progress.trained
		if progress.Event(e); progress.trained > before && len(e.Included) < len(e.hospitals) {
			incomplete = append(incomplete, progress.trained)
		}
	}

	_, err := Run(t.Context(), write(t, manifest, nil), mode, opt) // a failed check is an error
	require.NoError(t, err)
	return incomplete, lines.String()
}

// In nnet the absence causes a vote between its two rounds, which must not shorten it.
func TestAFaultCountsTrainingRounds(t *testing.T) {
	long.SkipIfShort(t)
	t.Setenv("TMPDIR", t.TempDir())

	for kind, manifest := range trainings(t, "kill:2@train3+2") {
		modes := []string{Virtual}
		if kind == "task" {
			modes = append(modes, Sim)
		}
		for _, mode := range modes {
			got, printed := runPrinting(t, manifest, mode)
			if !slices.Equal(got, []int{3, 4}) || !strings.Contains(printed, "+ round 5 ") || strings.Contains(printed, "Warning") {
				t.Errorf("%s in mode %s: the rounds %v lack a hospital, want 3 and 4:\n%s", kind, mode, got, printed)
			}
		}
	}
}

func TestAFaultOfASweepCountsTrainingRounds(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())

	for kind, manifest := range trainings(t, "kill:2@train3+2") {
		if kind == "program" && long.Short(t) {
			continue
		}
		dir := t.TempDir()
		text := sweepInto(t, dir, write(t, "away = 0\nruns = 1\n"+manifest, nil)).Text()

		var got []float64
		inSum := column(t, dir, "rounds.csv", "in_sum")
		for i, round := range column(t, dir, "rounds.csv", "training_round") {
			if round > 0 && inSum[i] < 4 {
				got = append(got, round)
			}
		}
		if !slices.Equal(got, []float64{3, 4}) || strings.Contains(text, "fault kill") {
			t.Errorf("%s: the rounds %v lack a hospital, want 3 and 4:\n%s", kind, got, text)
		}
	}
}

func TestALieCountsTrainingRounds(t *testing.T) {
	long.SkipIfShort(t)

	for _, mode := range []string{Virtual, Sim} {
		manifest := trainings(t, "wrong-share:2@train3:deal+1")["task"] + "scheme = \"shamir\"\n"
		got, printed := runPrinting(t, "hospitals = 8\ntolerate_liars = 1\ntolerate_dropouts = 1\n"+manifest, mode)
		if len(got) == 0 || got[0] != 3 {
			t.Errorf("mode %s: the rounds %v lack the liar, want 3 first:\n%s", mode, got, printed)
		}
	}
}

func TestAFaultThatMissesTheTrainingIsPointedOut(t *testing.T) {
	long.SkipIfShort(t)

	for fault, want := range map[string][]string{
		"kill:2@1+2":      {"begins before the training", "write 2@train2+2"},
		"kill:2@3+2":      {"begins in training round 1", "before the training", "write 2@train3+2"},
		"kill:2@5:open+1": {"begins in training round 3", "write 2@train5:open+1"},
		"kill:2@train1+2": {"ends early", "Write 2@train2+2"},
	} {
		manifest := trainings(t, fault)["nnet"]
		texts := []string{sweepInto(t, "", write(t, "away = 0\nruns = 1\n"+manifest, nil)).Text()}
		if !long.Short(t) {
			_, printed := runPrinting(t, manifest, Virtual)
			texts = append(texts, printed)
		}

		for _, text := range texts {
			if slices.ContainsFunc(want, func(part string) bool { return !strings.Contains(text, part) }) {
				t.Errorf("%s: want %q in\n%s", fault, want, text)
			}
		}
	}
}

func TestImpossibleFaultsInATrainingAreRefused(t *testing.T) {
	long.SkipIfShort(t)

	for _, c := range []struct{ kind, fault, want string }{
		{"task", "kill:2@train0+1", "the first round of training is train1"},
		{"task", "kill:2@train6+1", "the training has rounds 1 to 5"},
		{"nnet", "kill:2@train6+1", "the training has rounds 1 to 5"},
		{"nnet", "kill:2@2", "before the training"},
		{"nnet", "kill:2@3", "write 2@train3"},
		{"nnet", "kill:2@train1", "write 2@train2"},
		{"lm", "kill:2@train1+1", "only nnet(…) has rounds of training"},
	} {
		manifests := trainings(t, c.fault)
		manifests["lm"] = strings.Replace(manifests["nnet"], "nnet(readmitted ~ age + bmi, hidden = 2, rounds = 5)", "lm(age ~ bmi)", 1)

		_, err := Run(t.Context(), write(t, manifests[c.kind], nil), Virtual, silent())
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s, %s: got %v, want %q", c.kind, c.fault, err, c.want)
		}
	}
}

// On secret shares every round from 1 on is a step of training, so both spellings mean the same and neither draws a warning.
func TestAFaultOnSharesHasOneNumbering(t *testing.T) {
	s, err := prepare(DemoOptions{Scheme: study.SchemeShares, Faults: []string{"kill:east@train6:open+1", "kill:east@6:open+1"}})
	require.NoError(t, err)
	if s.faults[0] != s.faults[1] {
		t.Errorf("the faults are %v", s.faults)
	}

	n := newNetwork(s, Options{Tell: quiet})
	n.hospitals[3].injectFault(&s.faults[0], 6)
	if warning := n.timeline[len(n.timeline)-1].warning; warning != "" {
		t.Error(warning)
	}
}

// settling returns the manifest of a regression that needs about ten of its 300 rounds, with one fault.
func settling(t *testing.T, fault string) string {
	return strings.Replace(trainings(t, fault)["nnet"], "hidden = 2, rounds = 5", "optimiser = 'carried-lbfgs'", 1)
}

func TestCarriedLBFGSGoesOnWithoutAHospitalFromTheFirstGradient(t *testing.T) {
	long.SkipIfShort(t)

	manifest := settling(t, "kill:2@train1")
	text := sweepInto(t, "", write(t, "away = 0\nruns = 1\n"+manifest, nil)).Text()
	if text = strings.Join(strings.Fields(text), " "); !strings.Contains(text, "1 of 1") || !strings.Contains(text, "away for too long") {
		t.Errorf("want a finished run with a warning:\n%s", text)
	}
}

func TestAFaultAfterAnEarlyEndIsAcceptedAndPointedOut(t *testing.T) {
	long.SkipIfShort(t)

	for i, fault := range []string{"kill:2@train100", "kill:2@train300+2", "kill:2@302", "slow:2@306+1"} {
		texts := []string{sweepInto(t, "", write(t, "away = 0\nruns = 1\n"+settling(t, fault), nil)).Text()}
		if i == 0 && !long.Short(t) {
			_, printed := runPrinting(t, settling(t, fault), Virtual)
			texts = append(texts, printed)
		}

		for _, text := range texts {
			if !strings.Contains(strings.Join(strings.Fields(text), " "), "its round was never reached") {
				t.Errorf("%s: no warning in\n%s", fault, text)
			}
		}
	}

	_, err := Run(t.Context(), write(t, settling(t, "kill:2@train301"), nil), Virtual, silent())
	if want := "the training has rounds 1 to 300"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

// The last sums are the last gradient and the final test. A hospital that is lost in phase open is still in that round's sum.
func TestAHospitalMayBeLostAroundAnEarlyEnd(t *testing.T) {
	long.SkipIfShort(t)

	sums := func(fault string) []float64 {
		dir := t.TempDir()
		manifest := "away = 0\nruns = 1\n" + settling(t, fault)
		if text := sweepInto(t, dir, write(t, manifest, nil)).Text(); !strings.Contains(text, "1 of 1") {
			t.Errorf("%s: the run has not finished:\n%s", fault, text)
		}
		return column(t, dir, "rounds.csv", "training_round")
	}

	undisturbed := sums("kill:2@train300")
	lastGradient := slices.Index(undisturbed, 1)
	for undisturbed[lastGradient+1] > 0 {
		lastGradient++
	}

	for round := lastGradient; round <= len(undisturbed); round++ {
		if got := sums(fmt.Sprintf("kill:2@%d:open", round)); len(got) != len(undisturbed) {
			t.Errorf("a loss in round %d leaves %d sums, want %d", round, len(got), len(undisturbed))
		}
	}
}
