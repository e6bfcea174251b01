package testnet

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/base/words"
	"consilium/internal/test/require"
	"consilium/node/study"
	"consilium/node/trainer"
	"consilium/node/trainer/trainertest"
	"consilium/testnet/rehearsal"
)

// programOn returns the manifest of a program that gets some variables of a single table.
func programOn(file string, variables ...string) Manifest {
	command := strings.Join(convert(trainertest.Command(), words.Shell), " ")
	return Manifest{Data: file, Program: command, Study: study.Study{Seed: 1, External: &trainer.Settings{Variables: variables}}}
}

// tableWith writes 240 patients, whose sodium takes some cells in turn.
func tableWith(t *testing.T, sodium string) string {
	cells := strings.Fields(sodium)
	text := "age,sodium\n"
	for row := range 240 {
		text += fmt.Sprintf("%d,%s\n", 20+row*7%61, cells[row%len(cells)])
	}
	file := filepath.Join(t.TempDir(), "patients.csv")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	return file
}

func TestARehearsalAsksAboutTheVariablesThatItUses(t *testing.T) {
	t.Chdir(t.TempDir())
	const line = `recode.sodium = { 999 = "" }`
	file := tableWith(t, "134 137 139 141 144 999 138")
	question := func(call string) Manifest {
		return Manifest{Data: file, Study: study.Study{Analysis: map[string]string{"q": call}}}
	}
	answered := programOn(file)
	answered.Answers = []string{line}

	for name, c := range map[string]struct {
		Manifest
		asks bool
	}{
		"a program":               {programOn(file), true},
		"a program without it":    {programOn(file, "age"), false},
		"a program and an answer": {answered, false},
		"a question":              {question("lm(age ~ sodium)"), true},
		"a dot":                   {question("lm(age ~ .)"), true},
		"a question without it":   {question("lm(age ~ 1)"), false},
	} {
		err := c.Check(t.Context(), rehearsal.Demo{})
		if c.asks != (err != nil) || c.asks && !strings.Contains(err.Error(), line) {
			t.Errorf("%s: got %v, want a decision: %t", name, err, c.asks)
		}
	}
}

func TestEachHospitalDrawsItsOwnTestPatientsFromTheSeed(t *testing.T) {
	t.Chdir(t.TempDir())
	m := programOn(tableWith(t, "134 137 139 141 144"))
	draw := func() [][]bool { return prepared(t, m, rehearsal.Demo{}).workload.(*programTraining).tests }

	first, again := draw(), draw()
	m.Study.Seed++
	other := draw()
	if !slices.Equal(first[0], again[0]) || slices.Equal(first[0], first[1]) || slices.Equal(first[0], other[0]) {
		t.Errorf("two hospitals hold out\n%v\n%v\nThe first does so again with\n%v\nand under another seed with\n%v",
			first[0], first[1], again[0], other[0])
	}
}

func TestAProgramStaysWithinTheBudgetUnlessRulesAreLifted(t *testing.T) {
	t.Chdir(t.TempDir())
	m := programOn(tableWith(t, "134 137 139 141 144"))
	m.Study.External.Settings = map[string]any{"clips": true}
	m.Study.Privacy = privacyOf(50)
	if err := m.Check(t.Context(), rehearsal.Demo{}); err == nil || !strings.Contains(err.Error(), "--lift-rules") {
		t.Errorf("got %v, want a refusal that names the flag", err)
	}
	m.LiftRules = true
	require.NoError(t, m.Check(t.Context(), rehearsal.Demo{}))
}

// The whole table does not show that one site has another unit.
func TestARehearsalAsksAboutTheSitesOfATable(t *testing.T) {
	t.Chdir(t.TempDir())
	text := "site,age,creatinine\n"
	for site, factor := range map[string]float64{"a": 1, "b": 88.5, "c": 1} {
		for row := range 60 {
			text += fmt.Sprintf("%s,%d,%.1f\n", site, 20+row, factor*(0.8+0.3*float64(row%3)))
		}
	}
	require.NoError(t, os.WriteFile("all.csv", []byte(text), 0o600))

	m := programOn("all.csv")
	m.Split = "site"
	if err := m.Check(t.Context(), rehearsal.Demo{}); err == nil || !strings.Contains(err.Error(), `confirm.creatinine = ["unit"]`) {
		t.Errorf("got %v, want a question about the unit", err)
	}
}

func TestATaskAboutAFewPatientsNeedsLiftedRules(t *testing.T) {
	t.Chdir(t.TempDir())
	const task = `name = "rare"
max_rows = 1000
single_file = { file = "unused.csv", hospitals = 3 }
table = { header = true, separator = "," }
feature = [{ column = "age", kind = "number", min = 0, max = 120 }]
label = { rule = "sodium > 150" }
model = { kind = "logistic" }
training = { trainer = "fedsgd", rounds = 2, rate = 1.0, local_epochs = 1 }
fixed_point = { fraction_bits = 30, range = 4_194_304 }
`
	require.NoError(t, os.WriteFile("rare.toml", []byte(task), 0o600))
	m := Manifest{Study: study.Study{Task: "rare.toml"}}
	for i, name := range []string{"a", "b", "c"} {
		cells := strings.Repeat(fmt.Sprint(130+i, " 141 "), 119) + "139 160"
		m.Members = append(m.Members, ManifestHospital{Name: name, Data: tableWith(t, cells)})
	}

	if err := m.Check(t.Context(), rehearsal.Demo{}); err == nil || !strings.Contains(err.Error(), "too few patients") ||
		!strings.Contains(err.Error(), "--lift-rules") {
		t.Errorf("got %v, want a refusal that names the flag", err)
	}
	m.LiftRules = true
	require.NoError(t, m.Check(t.Context(), rehearsal.Demo{}))
}
