package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"consilium/cmd/hospital-node/internal/draft"
	"consilium/internal/test/long"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/words"
	"consilium/internal/test/require"
)

// parseDesign reads the arguments of one of the four commands.
func parseDesign(t *testing.T, command *traits, line string) (d *design, warnings []string, err error) {
	t.Helper()
	d = &design{}
	cmd := &cobra.Command{}
	d.bind(cmd, command)
	acceptGuesses(cmd)
	require.NoError(t, cmd.ParseFlags(words.SplitCommand(line)))

	warnings, err = d.read(cmd.Flags().Args())
	return d, warnings, err
}

// effectOf returns all that a command takes from its flags.
func effectOf(t *testing.T, d *design) string {
	s, err := d.study()
	require.NoError(t, err)
	all := []any{d.kind, s, d.inputs, d.without, d.programCommand, d.frozen.IsLocal, d.seed, d.exact, d.answers}

	switch d.traits {
	case proposeCommand:
		all = append(all, d.script())
	case upCommand:
		all = append(all, d.script(), d.hospitals, d.split, d.dropouts, d.liftsRules)
	default:
		m, _ := d.manifest(d.tables) // a study's file may be missing
		all = append(all, m, fmt.Sprint(d.demo), d.ordered, d.numeric, d.out, d.sweep.shard)
	}

	text, err := json.Marshal(all)
	require.NoError(t, err)
	return string(text)
}

func TestEveryCommandTakesOrExcusesEveryFlag(t *testing.T) {
	home := t.TempDir()
	for command, c := range map[*traits]struct{ line, own string }{
		demoCommand:    {"demo", ""},
		sweepCommand:   {"sim --away=0", "adaptive colluders crypto modulus random-faults sliced tolerate-liars values"},
		upCommand:      {"testnet up", "dir interpreter"},
		proposeCommand: {"study propose --home=" + home, "again as beyond-budget differs-from draft examples-per-patient folder home reveals"},
	} {
		cmd, _, err := newRoot(&cli.App{}).Find(strings.Fields(c.line))
		require.NoError(t, err)

		d := &design{}
		cmd.LocalFlags().VisitAll(func(flag *pflag.Flag) {
			if !d.hasRow(flag) && !slices.Contains(strings.Fields(c.own), flag.Name) {
				t.Errorf("only %s has --%s: give it a row in the table", cmd.Name(), flag.Name)
			}
		})

		for _, row := range d.rows() {
			reason := row.excused.of(command)
			if flag := cmd.Flag(row.name); flag == nil || flag.Hidden != (reason != "" || row.unlisted&command.column != 0) {
				t.Fatalf("--%s is neither bound nor excused for %s", row.name, cmd.Name())
			}
			if reason == "" {
				continue
			}
			said := typeCommand(t, exitInput, words.SplitCommand(c.line+" "+sampleFlag(row))...)
			if !strings.Contains(strings.ReplaceAll(said, " --home "+home, ""), reason) { // advice repeats that flag
				t.Errorf("%s --%s is refused without its reason: %s", c.line, row.name, said)
			}
		}
	}
}

// sampleFlag returns the flag with a value other than its default.
func sampleFlag(row flagRow) string {
	if _, isBool := row.variable.(*bool); isBool {
		return "--" + row.name
	}
	values := map[string]string{
		"task": "pima", "reveal": "answer", "setting": "a=1", "test-fraction": "0.5", "frozen": "local", "model": "mlp", "mode": "virtual",
		"answer": "confirm.x=[0]",
	}
	return "--" + row.name + "=" + cmp.Or(values[row.name], "8")
}

// In each command and kind of study, each flag changes what is run, or a warning or an error names it.
func TestNoFlagIsIgnored(t *testing.T) {
	long.SkipIfShort(t)

	lines := map[*traits][]string{demoCommand: {""}, sweepCommand: {"--away 0"}}
	for _, kind := range []string{"--outcome y", "--outcome y --exact", "--ask 'nnet(y ~ x)'", "--ask 'table(y)'", "--program train"} {
		lines[demoCommand] = append(lines[demoCommand], "a.csv "+kind)
		lines[sweepCommand] = append(lines[sweepCommand], "a.csv --away 0 "+kind)
		lines[upCommand] = append(lines[upCommand], "a.csv "+kind)
		if strings.Contains(kind, "nnet") || strings.Contains(kind, "--program") {
			kind += " --exact"
		}
		lines[proposeCommand] = append(lines[proposeCommand], kind)
	}

	for command, lines := range lines {
		for _, line := range lines {
			base, _, err := parseDesign(t, command, line)
			require.NoError(t, err)
			for _, row := range base.rows() {
				if row.name != "exact" || !base.exact {
					checkFlag(t, base, line, row)
				}
			}
		}
	}
}

func checkFlag(t *testing.T, base *design, line string, row flagRow) {
	line += " " + sampleFlag(row)
	d, warnings, err := parseDesign(t, base.traits, line)
	line = base.label + " " + line
	warned := slices.ContainsFunc(warnings, func(w string) bool { return strings.HasPrefix(w, "--"+row.name+" has no effect") })

	switch {
	case err != nil:
		needsQuestion := base.kind == taskKind && d.kind == askKind
		if exitCode(err) != exitInput || !strings.Contains(err.Error(), "--"+row.name) && !needsQuestion && row.name != "study" {
			t.Errorf("%s must be refused by name: %v", line, err)
		}
	case row.refused&d.kind != 0 && !row.actsOn(d.kind):
		t.Errorf("%s must be refused", line)
	case warned && row.name == "privacy":
		t.Errorf("%s runs without differential privacy", line)
	case !warned && effectOf(t, d) == effectOf(t, base):
		t.Errorf("%s ignores its last flag in silence", line)
	case warned && effectOf(t, d) != effectOf(t, base) && row.name != "seed":
		t.Errorf("%s has an effect in spite of %q", line, warnings)
	}
}

func TestFlagsReachANetwork(t *testing.T) {
	const mlp = ` ~ ., decay = 1, missing = "typical", hidden = 8, simplify = TRUE, tolerant = TRUE, split = "rows"`
	for line, want := range map[string]string{
		"--outcome y":                                      `nnet(y ~ ., decay = 1, missing = "typical", simplify = TRUE, tolerant = TRUE, split = "rows", optimiser = "carried-lbfgs")`,
		"--outcome 'ASA class' --model mlp":                "nnet(`ASA class`" + mlp + `, optimiser = "carried-lbfgs")`,
		"--outcome 'Surv(t, y)' --model mlp":               "nnet(Surv(t, y)" + mlp + ", redraw = TRUE, fullest = TRUE)",
		"--outcome y --decay 0 --rounds 5":                 `nnet(y ~ ., decay = 0, missing = "typical", simplify = TRUE, tolerant = TRUE, split = "rows", redraw = TRUE, fullest = TRUE, rounds = 5)`,
		"--outcome y --reveal coefficients --rate 0.03":    `nnet(y ~ ., decay = 1, rate = 0.03, optimiser = "adam")`,
		"--outcome y --reveal answer --rate 0.5":           "nnet(y ~ ., decay = 1, rate = 0.5)",
		"--ask 'table(y)' --ask 'nnet(y~x)' --rounds 5":    "table(y); nnet(y~x, rounds = 5)",
		"--ask 'nnet(y ~ x, local_steps = 2)' --rate 1":    "nnet(y ~ x, local_steps = 2, rate = 1)",
		`--ask 'nnet(y ~ x, optimizer = "sgd")' --rate 1`:  `nnet(y ~ x, optimizer = "sgd", rate = 1)`,
		"--ask 'nnet(y ~ x, rate = 2)' --rate 1 --decay 3": "nnet(y ~ x, rate = 2, decay = 3); --rate has no effect: the call of nnet sets rate itself.",
		"--ask 'nnet(y ~ x, rounds = 2)' --rounds 1":       "--rounds cannot be combined with --ask: leave it out; the call of nnet sets rounds itself",
		"a.csv --model mlp":                                "--model mlp needs the column to predict: add --outcome COLUMN",
	} {
		d, warnings, err := parseDesign(t, demoCommand, line+" --exact")
		got := strings.Join(append(d.request().Calls(), warnings...), "; ")
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", line, got, want)
		}
	}
}

func TestAProposalsSeedReachesItsNetwork(t *testing.T) {
	for line, want := range map[string]string{
		"--outcome y --model mlp --exact":       "seed = 2)",
		"--ask 'nnet(y ~ x)' --privacy 3":       "nnet(y ~ x, seed = 2)",
		"--ask 'nnet(y ~ x, seed = 5)' --exact": "nnet(y ~ x, seed = 5); --seed has no effect",
		"--ask 'table(y)'":                      "table(y); --seed has no effect",
		"--outcome y":                           "--seed has no effect",
	} {
		d, warnings, err := parseDesign(t, proposeCommand, line+" --seed 2")
		require.NoError(t, err)
		(&workspace{t: t}).expect(strings.Join(append(d.request().Calls(), warnings...), "; "), want)
	}
}

func TestEachStudyGetsANameOfItsOwn(t *testing.T) {
	folder, err := draft.New(draft.Dictionary{Text: []byte("[variable]\nx = {range = [0, 9]}\ny = {levels = ['a', 'b']}\n")})
	require.NoError(t, err)
	defer folder.Remove()

	seen := map[string]string{}
	for _, flags := range []string{"", "--privacy 1", "--privacy 2", "--scheme masked", "--rounds 3", "--purpose p", "--dictionary d.toml"} {
		d, _, err := parseDesign(t, proposeCommand, exactUnlessPrivate("--ask 'nnet(y ~ x)' "+flags))
		require.NoError(t, err)
		require.NoError(t, folder.Write(d.request()))

		if other, taken := seen[folder.GeneratedName]; taken {
			t.Errorf("%q and %q give the same name", flags, other)
		}
		seen[folder.GeneratedName] = flags
	}
}

// A container sets these variables for `join` and `run`.
func TestANodesEnvironmentDoesNotChangeAStudy(t *testing.T) {
	lookup := func(name string) (string, bool) {
		return "8", slices.Contains([]string{"NAME", "DATA", "BITS", "PROGRAM"}, strings.TrimPrefix(name, "HOSPITAL_NODE_"))
	}
	for _, cmd := range []*cobra.Command{newStudyPropose(&cli.App{}), newTestnetUp(&cli.App{})} {
		require.NoError(t, cli.FromEnvironment(cmd.Flags(), lookup))
		if set := typedFlags(cmd.Flags()); set != nil {
			t.Errorf("%s takes %v from the environment", cmd.Name(), set)
		}
	}
}
