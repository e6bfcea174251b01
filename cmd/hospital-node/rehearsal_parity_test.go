package main

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/BurntSushi/toml"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/service"
	"consilium/node/study"
	"consilium/node/study/catalogue"
)

// outcomeOfLine is what a command line has led to, in a rehearsal or as a study.
type outcomeOfLine struct {
	Keys       study.Study
	Program    any // the keys below [program] that are set
	Dictionary string
	Answers    []map[string]any
	Printed    string
}

// withoutPermitted removes what a rehearsal may do otherwise than a study.
func (o outcomeOfLine) withoutPermitted() outcomeOfLine {
	o.Keys.Tick, o.Keys.Deadlines = "", study.Deadlines{}
	o.Keys.Computation = 0 // by which members of different releases find that they would compute otherwise
	if o.Keys.External != nil {
		if len(o.Keys.External.Settings) == 0 { // a rehearsal's file has the empty table
			o.Keys.External.Settings = nil
		}
		o.Program, o.Keys.External = study.KeysSet(*o.Keys.External), nil
	}

	for _, answer := range o.Answers {
		if o.Keys.Privacy != nil { // each run has its own noise
			maps.DeleteFunc(answer, func(field string, _ any) bool { return !slices.Contains([]string{"title", "question", "kind"}, field) })
		}
	}
	return o
}

// isNear compares two JSON values, whose numbers may differ by a tolerance.
func isNear(a, b any, tolerance float64) bool {
	near := func(a, b any) bool { return isNear(a, b, tolerance) }
	switch a := a.(type) {
	case float64:
		b, is := b.(float64)
		return is && math.Abs(a-b) <= tolerance*max(1, math.Abs(b))
	case []any:
		b, is := b.([]any)
		return is && slices.EqualFunc(a, b, near)
	case map[string]any:
		b, is := b.(map[string]any)
		return is && maps.EqualFunc(a, b, near)
	}
	return a == b
}

// meanScript has a single weight, which becomes the mean age of all hospitals' patients.
const meanScript = `import consilium
import numpy as np

age = consilium.table()["age"]
age = age[~np.isnan(age)]
for task in consilium.rounds([("mean", np.zeros(1, "f4"))], ["error"]):
    error = float(np.abs(age - task.arrays()[0]).mean())
    task.answer([np.array([age.mean()], "f4")], len(age), len(age), {"error": error})
`

// answersIn returns the answers in a folder of results, or the weight that meanScript has trained.
func (w *workspace) answersIn(folder string) []map[string]any {
	answers := w.read(filepath.Join(folder, "results.json"))
	if model := []byte(w.read(filepath.Join(folder, "model.safetensors"))); answers == "" && len(model) > 0 {
		return []map[string]any{{"mean": float64(math.Float32frombits(binary.LittleEndian.Uint32(model[len(model)-4:])))}}
	}

	var results struct{ Answers []map[string]any }
	require.NoError(w.t, json.Unmarshal([]byte(answers), &results))
	return results.Answers
}

func (w *workspace) rehearseLine(tables, flags string, code int) (o outcomeOfLine) {
	o.Printed = w.run(code, "demo "+tables+" --out out "+flags)
	_, err := toml.Decode(w.read("out/homes/study.toml"), &o.Keys)
	require.NoError(w.t, err)
	o.Dictionary = w.read("out/homes/dictionary.toml")
	o.Answers = w.answersIn("out")
	return o
}

// proposeLine proposes the study to nodes that keep running. Everybody follows the advice that is printed, and consents to all.
func (w *workspace) proposeLine(members []string, flags string) {
	home := "testnet/" + members[0]
	proposal := w.start("study propose --home " + home + " " + flags)
	if proposal.wait() != exitOK {
		w.run(exitOK, regexp.MustCompile(`study propose ask-.*|$`).FindString(proposal.output()))
	}

	for _, member := range members {
		name := w.latestStudy("testnet/"+member, 1)
		shown, err := service.NewClient(filepath.Join(w.dir, "testnet", member)).Show(w.t.Context(), name, "")
		require.NoError(w.t, err)
		if shown.Mine == "" {
			w.run(exitOK, "study approve "+name+" --home testnet/"+member+service.Flags(shown.Consents))
		}
	}
}

// outcomeAt waits for the end of the study at a member.
func (w *workspace) outcomeAt(member string) (o outcomeOfLine) {
	home := "testnet/" + member
	w.finishAt(member, "parity")

	studies, err := catalogue.Read(filepath.Join(w.dir, home))
	require.NoError(w.t, err)
	_, err = toml.Decode(string(studies.Entries[0].Study.Spec.Text()), &o.Keys)
	require.NoError(w.t, err)
	o.Dictionary = string(studies.Entries[0].Dictionary())
	o.Answers = w.answersIn(filepath.Join(home, "results", "parity*"))

	found, err := service.NewClient(filepath.Join(w.dir, home)).Results(w.t.Context(), studies.Entries[0].Study.Name, service.ResultsView{})
	require.NoError(w.t, err)
	o.Printed = found.Text
	return o
}

// A rehearsal differs from a study only in where its nodes run, its faults, its deadlines and its Paillier key.
func TestARehearsalEndsAsItsStudy(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	const (
		asked = "--dictionary dictionary.toml --ask "
		crude = asked + "'glm(readmitted ~ age, binomial)'"
		four  = "aachen bern chur dresden"

		script = "--dictionary dictionary.toml --program 'PYTHON mean.py' --rounds 2 --exact"
	)
	for name, c := range map[string]struct {
		example, members, flags string
		refused                 int // answers
	}{
		"a crude beside an adjusted glm": {"ward", four, crude + " --ask 'glm(readmitted ~ age + smoker, binomial)'", 0},
		"both on the same patients":      {"ward", four, crude + " --ask 'glm(readmitted ~ age + smoker, binomial)' --complete", 0},
		"a rare level":                   {"ward", four, asked + "'glm(died ~ I(age > 93), binomial)'", 1},
		"curves, quartiles and ranks":    {"ward", four, asked + "'survfit(Surv(days, died) ~ arm)' --ask 'table1(age ~ arm)' --ask 'wilcox.test(age ~ arm)'", 0},
		"two hospitals":                  {"guide", "aachen bern", asked + "'lm(age ~ sex)'", 0},
		"secret shares":                  {"guide", "aachen bern chur", asked + "'lm(age ~ sex)' --reveal coefficients", 0},
		"a helper":                       {"guide", four, crude + " --helper dresden", 0},
		"a table with noise":             {"guide", four, asked + "'table(sex, readmitted)' --privacy 1", 0},
		"an exact model":                 {"ward", four, "--outcome died --without days,months --exact --test-fraction 0", 0},
		"a private model":                {"guide", four, "--outcome readmitted", 0},
		"a script":                       {"guide", four, script, 0},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t, c.example)
			members := strings.Fields(c.members)
			tables := strings.Join(members, ".csv ") + ".csv"
			flags := "--name parity " + c.flags

			if c.flags == script {
				flags = strings.Replace(flags, "PYTHON", long.Torch(t), 1) // which comes with NumPy
				w.write("mean.py", meanScript)
			}

			code := exitOK
			if c.refused > 0 {
				code = exitFailed
			}
			rehearsed := w.rehearseLine(tables, flags, code).withoutPermitted()
			if c.flags == script { // only then do its nodes run programs
				w.startTestnet(tables + " " + flags)
			} else {
				w.startTestnet(tables)
				w.proposeLine(members, flags)
			}
			real := w.outcomeAt(members[0]).withoutPermitted()

			if !reflect.DeepEqual(rehearsed.Keys, real.Keys) || rehearsed.Dictionary != real.Dictionary {
				t.Errorf("the rehearsal has\n%+v\n%s\nand the study\n%+v\n%s", rehearsed.Keys, rehearsed.Dictionary, real.Keys, real.Dictionary)
			}
			if !reflect.DeepEqual(rehearsed.Program, real.Program) {
				t.Errorf("the rehearsal's program has %+v, and the study's %+v", rehearsed.Program, real.Program)
			}
			var tolerance float64
			if real.Keys.Reveal != "" || c.flags == script { // products of shares, and updates, are rounded at random
				tolerance = 1e-4
			}
			if len(real.Answers) == 0 || !slices.EqualFunc(rehearsed.Answers, real.Answers, func(a, b map[string]any) bool { return isNear(a, b, tolerance) }) {
				t.Errorf("the rehearsal answers\n%v\nand the study\n%v", rehearsed.Answers, real.Answers)
			}

			for line := range strings.Lines(real.Printed) {
				if isRepeatable := real.Keys.Privacy == nil && tolerance == 0; isRepeatable && real.Program == nil && !strings.Contains(rehearsed.Printed, line) {
					t.Errorf("the study prints %q, and the rehearsal\n%s", line, rehearsed.Printed)
				}
			}

			isAnswered := func(answer map[string]any) bool { return answer["refused"] == nil }
			if refused := slices.DeleteFunc(real.Answers, isAnswered); len(refused) != c.refused {
				t.Errorf("the refused answers are %v, want %d", refused, c.refused)
			}
		})
	}
}

func TestARefusalByARuleNamesTheFlagThatLiftsIt(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	w := newWorkspace(t, "ward")
	const line = "demo aachen.csv bern.csv chur.csv dresden.csv --ask 'glm(readmitted ~ age, binomial)' "
	const adjusted = line + "--ask 'glm(readmitted ~ age + smoker, binomial, subset = age > 0)'"
	w.expect(w.run(exitFailed, adjusted), "--lift-rules")
	w.expect(w.run(exitOK, adjusted+" --lift-rules"), "smokernever")

	w.expect(w.run(exitInput, line+"--privacy 50"), "privacy budget", "--lift-rules")
	w.run(exitOK, "demo aachen.csv bern.csv chur.csv --ask 'table(sex, arm)' --privacy 50 --lift-rules")
}

// A draft for questions covers all tables, so no value is out of its range.
func TestADemoAsksAboutAHospitalWithAnotherUnit(t *testing.T) {
	w := newWorkspace(t, "guide")
	all := "site,age,weight\n"
	for site, factor := range map[string]float64{"a": 1, "b": 2.2, "c": 1} {
		own := "age,weight\n"
		for i := range 200 {
			row := fmt.Sprintf("%d,%.1f\n", 30+i*7%53, factor*(60+float64(i*11%37)+float64(i%10)/10))
			own, all = own+row, all+site+","+row
		}
		w.write(site+".csv", own)
	}
	w.write("all.csv", all)

	t.Chdir(w.dir)
	for _, tables := range []string{"a.csv b.csv c.csv", "all.csv --split site"} {
		printed := typeCommand(t, exitInput, strings.Fields("demo "+tables+" --ask lm(weight~age)")...)
		w.expect(printed, "does not fit", `confirm.weight = ["unit"]`)
	}
}
