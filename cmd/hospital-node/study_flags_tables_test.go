package main

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"consilium/internal/base/words"
	"consilium/internal/test/long"
)

func TestTooManyInputsGetTheAdviceWithout(t *testing.T) {
	long.SkipIfShort(t)

	const maxModelColumns = 200

	random := rand.New(rand.NewPCG(1, 1))
	text := "y"
	for column := range maxModelColumns + 1 {
		text += fmt.Sprint(",gene", column)
	}
	for row := range 24 {
		text += fmt.Sprint("\n", row%2)
		for range maxModelColumns + 1 {
			text += fmt.Sprint(",", random.IntN(50))
		}
	}

	line := writeTables(t, text+"\n") + "--outcome y --exact"
	_, printed := prepareDemo(t, line)
	(&workspace{t: t}).expect(printed, "201 inputs", "--without A,B")
	if m, printed := prepareDemo(t, line+" --without gene7"); m == nil {
		t.Error(printed)
	}
}

func TestAnOutcomeThatIsLeftOutFindsNoTwin(t *testing.T) {
	line := writeTables(t, bySite("Pain (rest),Pain (walk),Pain", func(_, row int) any { return fmt.Sprint(row%7, ",3,3") }))
	for _, header := range []string{"Pain (walk)", "Pain"} {
		_, printed := prepareDemo(t, line+"--outcome "+words.Shell(header))
		(&workspace{t: t}).expect(printed, fmt.Sprintf("column %q cannot be used", header))
	}
}

func TestTheHeadersCostNoSecondRunOfAnExport(t *testing.T) {
	w := &workspace{t: t, dir: t.TempDir()}
	w.write("rows.csv", bySite("stay", func(_, row int) any { return row % 40 }))
	w.write("table.toml", `command = ["sh", "-c", "echo ran >>runs; cat rows.csv"]`)

	_, printed := prepareDemo(t, words.Shell(filepath.Join(w.dir, "table.toml"))+" --exact --outcome 'stay > 20'")
	if w.expect(printed, "nnet(stay > 20 ~ ."); w.read("runs") != "ran\n" {
		t.Errorf("the command's log is %q, want one run", w.read("runs"))
	}
}

// admissions returns an export in which some patients have two rows. A local one has other codes for shock, and a limit on the stay.
func admissions(site int, isLocal bool) string {
	random := rand.New(rand.NewPCG(uint64(site), 1))
	text := "MRD No.,age,HIV (serology),shock,stay\n"
	for row := range 200 {
		shock := random.IntN(2)
		days := 5 + 15*shock + random.IntN(35)
		stay := fmt.Sprint(days)
		if isLocal {
			shock++
		}
		if isLocal && days > 30 {
			stay = ">30"
		}
		text += fmt.Sprintf("%d,%d,%s,%d,%s\n", 230000+row%190*37, 30+random.IntN(60), []string{"negative", "perinatal"}[row%2], shock, stay)
	}
	return text
}

func TestAPersonDecidesWhatACellMeans(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	w := newWorkspace(t, "guide")
	for i, file := range strings.Fields(threeTables) {
		w.write(file, admissions(i, file == "chur.csv"))
	}
	w.startTestnet(threeTables)
	w.write("testnet/bern/policy.toml", "[refuse]\nvariables = ['hiv']\n")

	const propose = "study propose --home testnet/bern --outcome 'stay > 30' --without hiv"
	drafted := w.run(exitInput, propose+" --exact")
	w.expect(drafted, "policy.toml refuses it")
	w.run(exitOK, "data describe bern.csv --home testnet/bern --out described")
	if drafts := w.read("ask-*/dictionary.toml") + w.read("described/dictionary.toml"); strings.Contains(drafts, "HIV") {
		t.Errorf("a draft has the refused column:\n%s", drafts)
	}

	w.expect(w.run(exitOK, "data add bern.csv --home testnet/bern"), "190 patients", "The column MRD No. is taken to identify patients")
	w.run(exitOK, regexp.MustCompile(`study propose ask-.*`).FindString(drafted))
	name := w.latestStudy("testnet/chur", 1)
	const limit = `recode.stay = { ">30" = 31 }`
	w.expect(w.run(exitFailed, "study approve --exact --home testnet/chur "+name), limit, "another coding")
	w.expect(w.run(exitOK, "data describe chur.csv --home testnet/chur --out mapped --study "+name), limit)

	w.write("chur.toml", "file = 'chur.csv'\nrecode.shock = { 1 = '0', 2 = '1' }\n"+limit)
	w.run(exitOK, "data add chur.toml --home testnet/chur")
	w.approveAndWatch(1)

	w.expect(w.run(exitInput, "predict chur.csv --home testnet/bern --study "+name), "another coding", "recode.shock")
	w.run(exitOK, "predict chur.toml --home testnet/bern --study "+name)
}
