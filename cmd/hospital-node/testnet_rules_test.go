package main

import (
	"fmt"
	"math"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/privacy"
	"consilium/node/budget"
	"consilium/node/policy"
	"consilium/node/trainer"
	"consilium/node/trainer/trainertest"
)

const wardTables = "aachen.csv bern.csv chur.csv dresden.csv --dictionary dictionary.toml"

// number returns the figure that a pattern captures in a text.
func (w *workspace) number(pattern, text string) float64 {
	w.t.Helper()
	found := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if found == nil {
		w.t.Fatalf("want %q in:\n%s", pattern, text)
	}
	number, err := strconv.ParseFloat(found[1], 64)
	require.NoError(w.t, err)
	return number
}

// finishAt waits for the end of a study at a hospital of the testnet, and returns its results.
func (w *workspace) finishAt(hospital, study string) string {
	w.t.Helper()
	w.start("study watch " + study + " --home testnet/" + hospital).wait() // its exit code depends on the answers
	results := w.start("study results " + study + " --home testnet/" + hospital)
	results.wait()
	return results.output()
}

func TestATestnetChargesWhatItsApprovalHasAnnounced(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	w := newWorkspace(t, "ward")
	w.write("study.toml", "name = 'noisy'\ndictionary = 'dictionary.toml'\ntick = '20ms'\nprivacy.epsilon = 1\nanalysis.Q = 'table1(age + sex)'\n")
	w.startTestnet("aachen.csv bern.csv chur.csv --study study.toml")
	w.latestStudy("testnet/bern", 1)
	announced := w.number(`This study uses up to (\d+) %`, w.run(exitOK, "study show noisy --home testnet/bern"))
	for _, home := range []string{"testnet/bern", "testnet/chur"} {
		w.run(exitOK, "study approve "+w.latestStudy(home, 1)+" --home "+home)
	}
	w.run(exitOK, "study watch noisy --home testnet/bern")

	status := w.run(exitOK, "status --home testnet/bern")
	spent, limit := w.number(`spent epsilon = (\d+\.\d+)`, status), w.number(`spent epsilon = \S+ of (\d+\.\d+)`, status)
	charged := 100 * privacy.Rho(spent, budget.Delta) / privacy.Rho(limit, budget.Delta)
	if announced == 0 || !(math.Abs(charged-announced) <= 1) { // both figures are rounded
		t.Errorf("the approval announces %v %% of the budget, and %.1f %% are charged:\n%s", announced, charged, status)
	}
}

func TestATestnetRefusesAModelBesideThatOfNearlyAllUntilItsRulesAreLifted(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	const questions = wardTables + " --ask 'glm(readmitted ~ age, binomial)'" +
		" --ask 'glm(readmitted ~ age + smoker, binomial, subset = age > 0)'"
	w := newWorkspace(t, "ward")
	up := w.startTestnet(questions + " --name kept")
	if strings.Contains(up.output(), "rules are lifted") {
		t.Errorf("the rules are lifted without --lift-rules:\n%s", up.output())
	}
	if results := w.finishAt("aachen", "kept"); strings.Contains(results, "(Intercept)") || !strings.Contains(results, "differ") {
		t.Errorf("want two refusals:\n%s", results)
	}
	up.stop()

	up = w.startTestnet("--lift-rules")
	w.expect(up.output(), "rules are lifted at aachen, bern, chur and dresden")
	up.stop()
	w.expect(w.read("testnet/dresden/"+policy.File), "lift.groups")

	w = newWorkspace(t, "ward")
	w.startTestnet(questions + " --name lifted --lift-rules")
	if results := w.finishAt("aachen", "lifted"); strings.Count(results, "(Intercept)") != 2 {
		t.Errorf("want two models:\n%s", results)
	}
}

// writeStays writes three hospitals' tables, and the studies crude.toml and adjusted.toml. These differ by one patient without a BMI.
func (w *workspace) writeStays(withGap string) {
	for i, name := range []string{"aachen", "bern", "chur"} {
		rows := "age,days,bmi\n57,27,25\n"
		if name == withGap {
			rows = "age,days,bmi\n57,27,\n"
		}
		for p := range 40 {
			rows += fmt.Sprintf("%d,%d,%d\n", 30+(7*p+i)%53, 1+(5*p+i)%23, 19+(3*p+i)%17)
		}
		w.write(name+".csv", rows)
	}
	for name, call := range map[string]string{"crude": "lm(days ~ age)", "adjusted": "lm(days ~ age + bmi)"} {
		w.write(name+".toml", fmt.Sprintf("name = %q\ndictionary = 'dictionary.toml'\ntick = '20ms'\nanalysis.Q = %q\n", name, call))
	}
}

func TestATestnetShowsTheConsentThatOnlyAPersonCanGive(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	for _, withGap := range []string{"aachen", "bern"} { // the proposer, and a partner
		t.Run(withGap, func(t *testing.T) {
			t.Parallel()
			const tables = "aachen.csv bern.csv chur.csv --dictionary dictionary.toml"
			w := newWorkspace(t, "ward")
			w.writeStays(withGap)
			up := w.startTestnet(tables + " --name crude --ask 'lm(days ~ age)'")
			for _, hospital := range []string{"aachen", "bern", "chur"} {
				w.finishAt(hospital, "crude")
			}
			up.stop()

			printed := w.startTestnet(tables + " --name adjusted --ask 'lm(days ~ age + bmi)'").output()
			w.expect(printed, "waits for your consent", "study approve adjusted --home testnet/"+withGap+" --differs-from crude")
			for _, command := range regexp.MustCompile(`(?m)^  hospital-node (study approve \S+ --home (\S+).*)`).FindAllStringSubmatch(printed, -1) {
				w.latestStudy(command[2], 2)
				w.run(exitOK, command[1])
			}
			w.expect(w.finishAt("chur", "adjusted"), "(Intercept)")
		})
	}
}

const seriesOfStays = `
hospital = [{name = "aachen", data = "aachen.csv"}, {name = "bern", data = "bern.csv"}, {name = "chur", data = "chur.csv"}]
studies = [{file = "crude.toml"}, {file = "adjusted.toml"}]
`

func TestASeriesWaitsForAConsentWithItsCommand(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	w := newWorkspace(t, "ward")
	w.writeStays("bern")
	w.write("series.toml", "lift_rules = true"+seriesOfStays)
	series := w.start("testnet run series.toml --out out")
	const command = "study approve adjusted --home out/homes/bern --differs-from crude"
	if !series.prints(command) {
		t.Fatalf("want %q in:\n%s", command, series.output())
	}
	w.run(exitOK, command)
	if code := series.wait(); code != exitOK {
		t.Errorf("exit code %d, want %d:\n%s", code, exitOK, series.output())
	}
	w.expect(w.read("out/homes/chur/"+policy.File), "lift.groups")
}

func TestASeriesEndsAtARefusal(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	w := newWorkspace(t, "ward")
	w.writeStays("")
	w.write("bern.csv", strings.Replace(w.read("bern.csv"), "days", "nights", 1))
	w.write("series.toml", seriesOfStays)
	w.expect(w.run(exitFailed, "testnet run series.toml --timeout 1h"), "Bern cannot take part in crude")
}

func TestATestnetStatesOneExampleForEachPatient(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	w := newWorkspace(t, "ward")
	bundle := &trainer.Bundle{}
	cfg := trainer.Config{Command: trainertest.Command(), Folder: t.TempDir()}
	require.NoError(t, trainer.Inspect(t.Context(), cfg, bundle, trainer.Start{Settings: map[string]any{"clips": true, "examples": 500}}))
	w.write("program.toml", string(bundle.Encode()))
	w.write("study.toml", "name = 'scans'\nrounds = 2\ntick = '20ms'\nprivacy.epsilon = 1\n"+
		"[program]\nfile = 'program.toml'\n[program.settings]\nclips = true\nexamples = 500\n")
	w.startTestnet("--study study.toml --interpreter '" + strings.Join(trainertest.Command(), " ") + "'")
	for _, home := range []string{"testnet/east", "testnet/west"} {
		w.run(exitOK, "study approve "+w.latestStudy(home, 1)+" --examples-per-patient 1 --home "+home)
	}

	for _, hospital := range []string{"north", "south"} { // the testnet has proposed at one, and approved at the other
		w.run(exitOK, "study watch scans --home testnet/"+hospital)
		balance, err := budget.ReadBalance(filepath.Join(w.dir, "testnet", hospital))
		if err != nil || !(balance.Spent > 0) {
			t.Errorf("%s has spent %v (%v), want more than 0", hospital, balance.Spent, err)
		}
	}
}
