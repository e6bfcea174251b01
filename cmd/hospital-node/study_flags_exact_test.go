package main

import (
	"path/filepath"
	"strings"
	"testing"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/words"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

var studyCommands = map[*traits]string{demoCommand: "a.csv ", sweepCommand: "a.csv --away 0 ", upCommand: "a.csv ", proposeCommand: ""}

func TestOutcomeIsPrivateUnlessItSaysExact(t *testing.T) {
	for command, tables := range studyCommands {
		for flags, want := range map[string]float64{"": 3, "--model mlp": 3, "--exact=false": 3, "--privacy 1": 1, "--exact": 0} {
			d, _, err := parseDesign(t, command, tables+"--outcome y "+flags)
			require.NoError(t, err)
			s, err := d.study()
			require.NoError(t, err)

			var got float64
			if s.Privacy != nil {
				got = s.Privacy.Epsilon
			}
			if call := d.request().Calls()[0]; got != want || strings.Contains(call, "adaptive") != (want > 0) {
				t.Errorf("%s %s has epsilon %v and the call %s, want epsilon %v", command.label, flags, got, call, want)
			}
		}
	}
}

func TestWhatNeedsExactSumsIsRefusedByName(t *testing.T) {
	for command, tables := range studyCommands {
		for _, flags := range []string{"--rounds 5", "--rate 0.1", "--decay 2", "--test-fraction 0", "--reveal answer", "--model mlp"} {
			name := strings.Fields(flags)[0]
			if command == sweepCommand && name == "--reveal" { // which no sweep has
				continue
			}
			line := tables + "--outcome y " + strings.Replace(flags, "mlp", "mlp --outcome 'Surv(t, y)'", 1)

			for _, choice := range []string{"", " --privacy 3"} {
				_, _, err := parseDesign(t, command, line+choice)
				if exitCode(err) != exitInput || !strings.Contains(err.Error(), name) || choice == "" && !strings.Contains(err.Error(), "--exact") {
					t.Errorf("%s %s: got %v, want a refusal that names it and --exact", command.label, line+choice, err)
				}
			}
			_, _, err := parseDesign(t, command, line+" --exact")
			require.NoError(t, err)
		}

		for _, flags := range []string{"--privacy 0", "--privacy 3 --exact"} {
			if _, _, err := parseDesign(t, command, tables+"--outcome y "+flags); err == nil || !strings.Contains(err.Error(), "--exact") {
				t.Errorf("%s %s: got %v, want a refusal that names --exact", command.label, flags, err)
			}
		}
	}

	two := "../../examples/guide/bern.csv ../../examples/guide/chur.csv --outcome readmitted"
	_, printed := prepareDemo(t, two)
	(&workspace{t: t}).expect(printed, "three hospitals", "--exact")
}

func TestOnlyAProposalHasToChooseForOtherTrainings(t *testing.T) {
	for _, line := range []string{"--program train", "--ask 'nnet(y ~ x)'", "--ask 'table(y)' --ask 'summary(nnet(y ~ x))'"} {
		if _, _, err := parseDesign(t, proposeCommand, line); exitCode(err) != exitInput || !strings.Contains(err.Error(), "--privacy or --exact") {
			t.Errorf("%s: got %v, want the choice", line, err)
		}

		for choice, isTold := range map[string]bool{"": true, " --exact": false, " --privacy 3": false} {
			d, _, err := parseDesign(t, demoCommand, "a.csv "+line+choice)
			require.NoError(t, err)
			s, err := d.study()
			require.NoError(t, err)

			var out strings.Builder
			d.remarkOnChoice(&cli.App{Stdout: &out, Stderr: &out}, s)
			if strings.Contains(out.String(), "will need --privacy or --exact") != isTold {
				t.Errorf("the rehearsal of %s says %q", line+choice, &out)
			}
		}
	}

	_, _, err := parseDesign(t, proposeCommand, "--ask 'glm(y ~ x, binomial)'")
	require.NoError(t, err)
}

func TestNoCommandReadsExactFromTheEnvironment(t *testing.T) {
	lookup := func(name string) (string, bool) { return "true", name == "HOSPITAL_NODE_EXACT" }
	for _, line := range []string{"demo", "sim", "testnet up", "study propose", "study approve", "run"} {
		cmd, _, err := newRoot(&cli.App{}).Find(strings.Fields(line))
		require.NoError(t, err)
		require.NoError(t, cli.FromEnvironment(cmd.Flags(), lookup))
		if cmd.Flag("exact").Changed {
			t.Errorf("%s reads HOSPITAL_NODE_EXACT", line)
		}
	}
}

func TestExactIsRefusedBesideAFileWithNoise(t *testing.T) {
	w := &workspace{t: t, dir: t.TempDir()}
	w.write("study.toml", "task = 'synthetic'\nprivacy.epsilon = 3\n")
	w.write("sweep.toml", "study.task = 'synthetic'\nstudy.privacy.epsilon = 3\n")
	for _, line := range []string{"demo --study study", "testnet up --study study", "study propose --home nowhere study", "sim sweep"} {
		args := words.SplitCommand(line)
		args[len(args)-1] = filepath.Join(w.dir, args[len(args)-1]+".toml")
		w.expect(typeCommand(t, exitInput, append(args, "--exact")...), "this study has [privacy]")
	}
}

func TestAnExactLineOfAnEarlierReleaseReturnsItsStudy(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	const call = `nnet(readmitted ~ ., decay = 2.5, missing = \"typical\", simplify = TRUE, tolerant = TRUE, split = \"rows\", ` +
		`optimiser = \"carried-lbfgs\")`
	w := upgradedTestnet(t, "ask-000000", "\n[analysis]\n\"Question 1\" = \""+call+"\"\n")
	defer w.startTestnet("").stop()

	const line = "study propose --home testnet/bern --dictionary dictionary.toml --outcome readmitted"
	w.expect(w.run(exitOK, line+" --exact"), "Nothing was proposed", "ask-000000")
	w.expect(w.run(exitInput, line), "the study ask-000000 of", "--exact", "add --again")
}
