package main

import (
	"regexp"
	"strings"
	"testing"

	"consilium/internal/test/long"
)

const helpedByBern = "aachen.csv bern.csv chur.csv dresden.csv --outcome readmitted --helper bern --scheme shamir"

func TestAHelperReadsTheFiguresOfPredictAndHandsOutNone(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	// predict withholds a row without inputs, and replaces an age out of range.
	w := newWorkspace(t, "guide")
	rows := w.read("bern.csv") + ",,,,,,,,,,yes\n777,male,never,27.3,6.6,141,65,50,140,11.8,no\n"
	w.write("bern.csv", rows)
	w.startTestnet(helpedByBern)
	name := w.latestStudy("testnet/bern", 1)
	const home = " --home testnet/bern "
	w.run(exitOK, "study watch"+home+name)

	score := regexp.MustCompile(`Scored against readmitted in 301 rows.*\nAUC .* observed .*\n`)
	predicted := score.FindString(w.run(exitOK, "predict bern.csv --out risks.csv"+home+"--study "+name))
	if predicted == "" {
		t.Fatal("predict has not scored 301 rows")
	}
	w.expect(w.run(exitOK, "study results"+home+name), "Only for this hospital:\nValidation on bern.csv", predicted, "epsilon does not cover them")
	w.expect(w.run(exitOK, "study results --json"+home+name), `"validation":["Validation on`)

	outlets := w.outletsOf("testnet/bern", name)
	w.run(exitOK, "study watch --home testnet/chur "+name)
	outlets["another hospital's results"] = w.run(exitOK, "study results --verbose --home testnet/chur "+name)
	local := regexp.MustCompile(`Validation on|Scored against|"validation"|events observed|validation\.txt`)
	for outlet, text := range outlets {
		if found := local.FindString(text); text == "" || found != "" {
			t.Errorf("%s is empty, or has %q:\n%s", outlet, found, text)
		}
	}

	w.write("months.csv", regexp.MustCompile(`(?m)^(\d+),`).ReplaceAllString(rows, "${1}00,"))
	w.expect(w.run(exitFailed, "data check --data months.csv --study "+name+home), `confirm.age = ["unit"]`)

	// Each import renews the validation.
	for _, c := range []struct{ rows, want string }{
		{strings.Replace(rows, "readmitted", "colour", 1), "no column for the outcome readmitted"},
		{strings.Replace(rows, "age,", "weight,", 1), "age: no column has this name"},
		{strings.ReplaceAll(rows, ",yes\n", ",no\n") + strings.Repeat("70,male,never,27,6,141,65,50,140,11,yes\n", 4), "needs 5 patients"},
		{w.read("months.csv"), `confirm.age = ["unit"]`},
		{rows + strings.Repeat("70,male,never,27,6,0,65,50,140,11,yes\n", 8), "sodium: is 0 in 8 rows"}, // which predict does not ask about
		{rows, predicted},
	} {
		w.write("later.csv", c.rows)
		w.expect(w.run(exitOK, "data add later.csv"+home), "The validation in results/")
		printed := w.run(exitOK, "study results"+home+name)
		w.expect(printed, c.want)
		if score.MatchString(printed) != (c.want == predicted) {
			t.Errorf("want %q and no other figures in:\n%s", c.want, printed)
		}
	}
}

// Three hospitals and a helper are the study's smallest set, so no sum has a surplus that would lower its noise.
func TestAPrivateDemoTakesAHelperWithATable(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	w := newWorkspace(t, "guide")
	w.expect(w.run(exitOK, "demo "+helpedByBern), "Only for Bern", "The table fits")
}
