package testnet

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"consilium/internal/base/words"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/table"
	"consilium/node"
	"consilium/node/study"
	"consilium/node/trainer/trainertest"
	"consilium/testnet/reference"
	"consilium/testnet/rehearsal"
)

// swept returns the scenario of a manifest.
func swept(t *testing.T, file string) *scenario {
	t.Helper()
	m, f, err := decodeManifest(file)
	require.NoError(t, err)
	s, err := newManifestScenario(t.Context(), m, f, Sim)
	require.NoError(t, err)
	t.Cleanup(s.close)
	return s
}

// proposed returns the study that a node would make of a text, with the thresholds and the files of a scenario.
func proposed(t *testing.T, text string, like *scenario) *study.Study {
	t.Helper()
	s, err := study.Parse([]byte(text), like.readStudyFile)
	require.NoError(t, err)
	s, err = study.Complete(s, study.Federation{Thresholds: like.t}, like.readStudyFile)
	require.NoError(t, err)
	return s
}

// defaultsOf lists the values of the keys that a new study may get.
func defaultsOf(s *study.Study) string {
	values := []string{s.Quorum, s.Selection, s.Stopping}
	if s.Carry != nil {
		values = append(values, fmt.Sprint("carry=", *s.Carry))
	}
	if s.External != nil && s.Privacy != nil {
		values = append(values, fmt.Sprint("clip=", s.External.Clip, " rate=", s.External.Rate))
	}
	return strings.Join(strings.Fields(strings.Join(values, " ")), " ")
}

// stateLayout returns the length of each entry of the state after a network's first step, in which every default shows.
func stateLayout(t *testing.T, ask analysis.Together, tables []*table.Table) map[string]int {
	t.Helper()
	known := reference.Standardise(ask, tables...)
	if known == nil {
		return nil
	}
	known, err := ask.TakeOver(known, ask.Add(known, tables[0]), []int{1})
	require.NoError(t, err)

	layout := map[string]int{}
	for key, values := range known {
		layout[key] = len(values)
	}
	return layout
}

func TestQuestionsGetTheSameDefaultsEverywhere(t *testing.T) {
	long.SkipIfShort(t)

	for call, want := range map[string]string{
		"lm(age ~ sex)":               "",
		"nnet(sex ~ age)":             "",
		"nnet(sex ~ age, hidden = 2)": "fullest all carry=true",
		"nnet(sex ~ age, hidden = 2, rate = 0.1, optimiser = sgd)":    "carry=true",
		"nnet(sex ~ age, hidden = 2, rate = 0.5, optimiser = sgd)":    "",
		"nnet(sex ~ age, hidden = 2, rate = 0.01)":                    "fullest all carry=true",
		"nnet(sex ~ age, hidden = 2, local_steps = 2)":                "",
		"nnet(sex ~ age, hidden = 2, optimizer = 'momentum')":         "",
		"nnet(sex ~ age, hidden = 2, optimizer = 'adam', rate = 0.1)": "fullest all",
	} {
		sweep := swept(t, write(t, fmt.Sprintf("away = 0\n[study.analysis]\nq = %q\n", call), nil))
		proposal := proposed(t, fmt.Sprintf("name = 's'\ndictionary = %q\n[analysis]\nq = %q\n", table.DictionaryFile, call), sweep)
		if defaultsOf(proposal) != want || defaultsOf(sweep.study) != want {
			t.Errorf("%s: a proposal gets %q and a sweep %q, want %q", call, defaultsOf(proposal), defaultsOf(sweep.study), want)
		}

		demo := prepared(t, asking(t, "synthetic", call), rehearsal.Demo{}).study.Questions().Unlimited()
		got := stateLayout(t, demo, sweep.cohort.Tables)
		layout := stateLayout(t, proposal.Questions().Unlimited(), sweep.cohort.Tables)
		if !maps.Equal(got, layout) || got == nil && demo.Weights() > 0 {
			t.Errorf("%s: the state of a demo has %v, want %v", call, got, layout)
		}
	}
}

func TestADemoOfANetworkGetsTheQuorumOfANewStudy(t *testing.T) {
	const call = "nnet(sex ~ age)"
	sweep := swept(t, write(t, fmt.Sprintf("away = 0\nhospitals = 10\n[study]\ncolluders = 3\nanalysis.q = %q\n", call), nil))
	m := asking(t, "synthetic", call)
	m.Hospitals, m.Study.Colluders = 10, 3

	demo := prepared(t, m, rehearsal.Demo{})
	if demo.study.Quorum == "" || demo.study.Quorum != sweep.study.Quorum || demo.t != sweep.t {
		t.Errorf("a demo has the quorum %q of %+v, want %q of %+v", demo.study.Quorum, demo.t, sweep.study.Quorum, sweep.t)
	}
}

func TestTasksAndProgramsGetTheSameDefaultsEverywhere(t *testing.T) {
	long.SkipIfShort(t)
	compare := func(want, text string, demo, sweep *scenario) {
		t.Helper()
		for name, s := range map[string]*study.Study{"proposal": proposed(t, text, sweep), "demo": demo.study, "sweep": sweep.study} {
			if got := defaultsOf(s); got != want {
				t.Errorf("the %s of %q gets %q, want %q", name, text, got, want)
			}
		}
	}

	demo, err := prepare(DemoOptions{})
	require.NoError(t, err)
	compare("", "task = 'synthetic'", demo, swept(t, write(t, "away = 0\n"+study4, nil)))

	head := fmt.Sprintf("away = 0\nprogram = %q\n[study]\ntask = 'synthetic'\n", strings.Join(convert(trainertest.Command(), words.Shell), " "))
	for privacy, want := range map[string]string{"": "fullest", "privacy.epsilon = 3\n": "clip=3 rate=0.03"} {
		o := privateProgram(t, 4)
		o.Program.Optimiser = ""
		o.Program.Rate = 0
		o.Program.Sampling = 0
		if privacy == "" {
			o.Epsilon = 0
		}
		demo, err := o.reader().demoScenario(t.Context())
		require.NoError(t, err)
		t.Cleanup(demo.close)

		sweep := swept(t, write(t, head+privacy+"program.settings = {clips = true, values = 4}\n", nil))
		text := "name = 's'\n" + privacy + "[program]\nfile = 'program.toml'\n"
		compare(want, text, demo, sweep)

		plan, err := proposed(t, "patience = 3\n"+text, sweep).ExternalPlan(sweep.t)
		require.NoError(t, err)
		if !plan.Rule.ForAll {
			t.Errorf("with patience, %q has the rule %+v", text, plan.Rule)
		}
	}
}

const sweptNetwork = "[study.analysis]\nq = 'nnet(sex ~ age, hidden = 2, rounds = 2)'\n"

func TestASavedRunOfAnyReleaseGetsTodaysDefaults(t *testing.T) {
	for head, want := range map[string]string{
		"replay.release = '" + node.Version + "'\n":           "fullest all carry=true",
		"[study]\ncarry = false\nstopping = 'present'\n":      "fullest present carry=false",
		"replay.release = '0.7.0'\n":                          "fullest all carry=true",
		"replay.state = 'of 0.6.0'\n":                         "fullest all carry=true",
		"# One run of a sweep by release 0.7.0. It failed.\n": "fullest all carry=true",
	} {
		if got := defaultsOf(swept(t, write(t, head+sweptNetwork, nil)).study); got != want {
			t.Errorf("%q gets %q, want %q", head, got, want)
		}
	}
}

func TestASweepTakesMaskedWithByzantineMembers(t *testing.T) {
	s := swept(t, write(t, "hospitals = 6\ntolerate_liars = 1\ntolerate_dropouts = 0\naway = 0\n"+sweptNetwork, nil))
	if s.study.Scheme != "masked" {
		t.Errorf("it runs under %s", s.study.Scheme)
	}
}

func TestASweepSeedsEachNetworkThatNamesNoSeed(t *testing.T) {
	for typed, want := range map[string]string{
		"nnet(y ~ seed, hidden = c(2, 2))": "fullest = TRUE, seed = 7)",
		"summary(nnet(y ~ x))":             "fullest = TRUE, seed = 7))",
		"nnet(y ~ x, seed=3)":              "fullest = TRUE)",
		"lm(y ~ x)":                        "lm(y ~ x)",
	} {
		var e experiment
		e.Away = 0.1
		e.Study.Analysis = map[string]string{"q": typed}
		if got := e.withSeed(7).Study.Analysis["q"]; !strings.HasSuffix(got, want) {
			t.Errorf("%s becomes %s, which does not end in %s", typed, got, want)
		}
	}
}

func TestASweepCarriesAllOfItsNetworksOrNone(t *testing.T) {
	const mixed = sweptNetwork + "fast = 'nnet(sex ~ age, hidden = 2, rate = 0.5)'\n"
	sweep := swept(t, write(t, "away = 0\n"+mixed, nil))
	if got, want := defaultsOf(sweep.study), "fullest all"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}

	var calls []string
	for _, q := range sweep.study.Questions() {
		calls = append(calls, q.Text)
	}
	demo := prepared(t, asking(t, "synthetic", calls...), rehearsal.Demo{}).study.Questions().Unlimited()
	if got, want := demo.Weights(), sweep.study.Questions().Unlimited().Weights(); got != want { // a network that carries sums one more
		t.Errorf("a demo sums %d values in a round, want the %d of a study", got, want)
	}
}

func TestARunThatIsSavedAgainKeepsItsRelease(t *testing.T) {
	long.SkipIfShort(t)
	dir := t.TempDir()
	sweepInto(t, dir, write(t, "away = 0\nruns = 1\nreplay.release = '0.7.0'\n"+sweptNetwork, nil))

	text, err := os.ReadFile(filepath.Join(dir, "runs", "away-0-seed-0.toml"))
	require.NoError(t, err)
	if strings.Count(string(text), "0.7.0") != 2 {
		t.Errorf("want 0.7.0 in the first line and below [replay] of:\n%s", text)
	}
}

// correctedProgram announces a model with a constant, and with a correction if it is offered any.
const correctedProgram = `read -r start
case $start in *'"corrections"'*) corrections='"exact_batch"' ;; esac
case $start in *raw_outcome*) corrections=$corrections',"raw_outcome"' ;; esac
echo '{"type":"model","metrics":["loss"],"tensors":[{"name":"w","dtype":"F32","shape":[1]}],"bytes":4,'\
'"constant_kind":"cross-entropy","outputs":3,"corrections":['"$corrections"']}'
printf '\0\0\0\0'
cat >/dev/null
`

func TestASavedRunOfAnotherReleaseKeepsTheCorrectionsOfItsPack(t *testing.T) {
	long.SkipIfShort(t)
	packOf := func(head, tail string) string {
		manifest := write(t, "program = 'sh train.sh'\n"+head+"[study]\ntask = 'synthetic'\n"+tail, nil)
		require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(manifest), "train.sh"), []byte(correctedProgram), 0o600))
		return string(swept(t, manifest).studyFiles["program.toml"])
	}
	current := packOf("away = 0\n", "")
	earlier := strings.Replace(current, `, "raw_outcome"`, "", 1)
	saved := fmt.Sprintf("[saved]\npack = %q\n", earlier)

	for _, c := range []struct{ release, tail, want string }{
		{"0.8.0", saved, earlier},
		{"0.8.0", "", current},
		{node.Version, saved, current},
	} {
		if got := packOf(fmt.Sprintf("replay.release = %q\n", c.release), c.tail); got != c.want || earlier == current {
			t.Errorf("a run of %s with %q packs\n%s\nwant\n%s", c.release, c.tail, got, c.want)
		}
	}
}

func TestASavedRunOfAnotherReleaseKeepsItsDictionary(t *testing.T) {
	long.SkipIfShort(t)
	rows := "age,code,y\n"
	for i := range 240 {
		rows += fmt.Sprintf("%d,%d,%d\n", 20+i*7%60, i%13, i*i/3%2)
	}
	dir := t.TempDir()
	const asThen = "lift_rules = true\naway = 0\nruns = 1\ndata = 't.csv'\n" // the sweeps of 0.17.0 applied no rules
	sweepInto(t, dir, write(t, asThen+"study.analysis.q = 'nnet(y ~ ., rounds = 3, test = 0)'\n", map[string]string{"t.csv": rows}))
	file := filepath.Join(dir, "runs", "away-0-seed-0.toml")
	m, _, err := decodeManifest(file)
	require.NoError(t, err)
	if !strings.Contains(m.Study.Analysis["q"], "redraw = TRUE") {
		t.Errorf("the saved call lacks its defaults: %s", m.Study.Analysis["q"])
	}

	const missed = "the saved state is not reached"
	again := func() string {
		text, err := encodeManifest(m)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(file, text, 0o600))
		return strings.Join(strings.Fields(sweepInto(t, "", file).Text()), " ")
	}

	// Today's draft gains a variable, as it might by another rule. The wider rows would draw other test patients, so there are none.
	m.Replay.Release = "0.17.0"
	wider := regexp.MustCompile(`(?m)^(\d+)(,.*)$`).ReplaceAllString(rows, "$1$2,1$1")
	require.NoError(t, os.WriteFile(filepath.Join(dir, "runs", m.Folder, "t.csv"), []byte(strings.Replace(wider, ",y", ",y,more", 1)), 0o600))
	if text := again(); strings.Contains(text, missed) {
		t.Errorf("with its dictionary, the run says: %s", text)
	}
	m.Saved = nil
	if text := again(); !strings.Contains(text, missed+": release 0.17.0 has saved no dictionary") {
		t.Errorf("without its dictionary, the run says: %s", text)
	}
}
