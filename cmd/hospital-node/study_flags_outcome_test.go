package main

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"consilium/cmd/hospital-node/internal/draft"
	"consilium/model/table"
	"consilium/node/study"
	"consilium/testnet/rehearsal"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/words"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/outcome"
)

// registry returns an export as it comes. Only Age, sex and alk.phos are sound inputs for course.
func registry(site, rows, year int) string {
	random := rand.New(rand.NewPCG(uint64(site), 1))
	text := "X,patient_id,admitted,Age,sex,alk.phos,dialysis,futime,Site of relapse,course\n"
	for i, number := range random.Perm(rows) {
		age := 31 + random.IntN(58)
		sex := []string{"F", "M"}[random.IntN(2)]
		dialysis := 0
		if i == 7 {
			sex, dialysis = "U", 1
		}
		course, where := "stable", ""
		if random.IntN(160) < age {
			course, where = "relapse", []string{"bone", "liver"}[i%2]
		}
		text += fmt.Sprintf("%d,%d,%d-03-%02d,%d,%s,%d,%d,%d,%s,%s\n", 1000*site+number, 10000*site+i/2, year, 1+i%28, age, sex,
			41+random.IntN(150), dialysis, 5+random.IntN(900), where, course)
	}
	return text
}

// writeTables returns the files of some tables, as words of a command line.
func writeTables(t *testing.T, texts ...string) (files string) {
	dir := t.TempDir()
	for i, text := range texts {
		file := filepath.Join(dir, fmt.Sprintf("site%d.csv", i+1))
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		files += words.Shell(file) + " "
	}
	return files
}

// prepareDemo does what a demo does before its nodes start. It returns what that prints, or the error and no model.
func prepareDemo(t *testing.T, line string) (*outcome.Model, string) {
	d, _, err := parseDesign(t, demoCommand, line)
	if err != nil {
		return nil, err.Error()
	}
	files, remove, err := spoolTables(t.Context(), d.tables)
	require.NoError(t, err)
	defer remove()

	var out strings.Builder
	a := &cli.App{Stdout: &out, Stderr: &out, Verbose: true}
	r, err := d.prepare(t.Context(), a, files)
	if err == nil {
		err = r.manifest.Check(t.Context(), rehearsal.Demo{Progress: a.Progressf})
	}
	if err != nil {
		return nil, out.String() + err.Error()
	}
	return r.model, out.String()
}

// proposalAt returns the folder and the study that a hospital with one table would propose as its first.
func proposalAt(t *testing.T, d *design, file string) (*draft.Folder, *study.Study, error) {
	own := table.Mapping{File: file}
	dictionary, err := d.request().DraftDictionary(t.Context(), own, "")
	if err != nil {
		return nil, nil, err
	}
	folder, err := draft.New(dictionary)
	if err != nil {
		return nil, nil, err
	}
	defer folder.Remove()

	folder.ReadTable(t.Context(), &own)
	if err := folder.Write(d.request()); err != nil {
		return nil, nil, err
	}
	s, err := study.Read(folder.File())
	return folder, s, err
}

func TestOutcomeAccountsForEveryColumn(t *testing.T) {
	long.SkipIfShort(t)

	demo := writeTables(t, registry(1, 160, 2020), registry(2, 160, 2022), registry(3, 160, 2024)) + "--outcome course "
	const sound = "--without 'futime,site of relapse' "
	for flags, wanted := range map[string][]string{
		"": {
			"nnet(course ~ . - x - admitted,", "The dot stands for age, alk_phos, futime, sex and site_of_relapse.",
			`"patient_id": it identifies`, `"dialysis": all values but "0" are rare`, `"x": it numbers the rows`, `"admitted": it is a date`,
			`The event is course = stable; --outcome 'course == "relapse"' takes`,
			"futime seems to be a time of follow-up; whether site_of_relapse is recorded", "'Surv(futime, course)'",
			"--outcome course --without futime,site_of_relapse\n",
		},
		sound:                          {"~ . - futime - site_of_relapse - x - admitted,", "--without names it"},
		sound + "--without patient_id": {"The dot stands for age, alk_phos and sex."},
		sound + "--privacy 3":          {"nnet(course ~ . - futime - site_of_relapse - x - admitted, adaptive = TRUE, revision = 6)"},
		sound + `--levels 'course=["stable","relapse"]'`: {"The event is course = relapse"},
		"--outcome 'Surv(futime, course)'":               {`--outcome 'Surv(futime, course == "relapse")' takes`, "--without site_of_relapse\n"},
		"--outcome 'age > 60'":                           {"nnet(age > 60 ~ .", "The dot stands for alk_phos,"},
		"--inputs sex,age,admitted":                      {"The dot stands for admitted, age and sex."},
		"--inputs sex,age --without sex --privacy 3":     {"The dot stands for age."},
		"--inputs age,futim":                             {`--inputs futim: there is no such column; did you mean "futime"?`},
		"--inputs age,course":                            {"--inputs course: the outcome is never an input"},
		"--inputs age,patient_id":                        {"cannot be used as a variable: it identifies"},
		"--inputs age --without Age":                     {"--inputs leaves no input"},
		"--without futim":                                {`no such column; did you mean "futime"?`},
		"--without course":                               {"the outcome is never an input"},
	} {
		_, printed := prepareDemo(t, exactUnlessPrivate(demo+flags))
		(&workspace{t: t}).expect(printed, wanted...)
		if strings.HasPrefix(flags, sound) && strings.Contains(printed, "Warning") {
			t.Errorf("%s draws a warning:\n%s", flags, printed)
		}
	}
}

// bySite returns one table of four sites, with a further column.
func bySite(column string, cell func(site, row int) any) string {
	random := rand.New(rand.NewPCG(1, 1))
	text := "site,Age,died," + column + "\n"
	for row := range 480 {
		text += fmt.Sprintf("s%d,%d,%d,%v\n", row/120, 31+random.IntN(58), random.IntN(2), cell(row/120, row%120))
	}
	return text
}

func TestARehearsalSaysWhatItsDraftDoes(t *testing.T) {
	long.SkipIfShort(t)

	const outcome = "--split site --outcome died"
	for _, c := range []struct{ table, flags, want string }{
		{bySite("dose", func(site, row int) any { return 10*site + row%7 }), outcome, `leaves out "site": it names the hospitals`},
		{bySite("race", func(site, row int) any { return 1 + row%5 }), outcome, "race has few whole values"},
		{bySite("stage", func(site, row int) any { return []string{"I", "II", "III", "IV"}[max(row%3, row/119*3)] }), outcome, "a further stage"},
		{bySite("visits", func(site, row int) any { return fmt.Sprintf("%02d", row%4+row/119*15) }), outcome, "leading zeros, as in 00"},
		{bySite("eGFR 1y", func(site, row int) any { return row % 50 }), "--outcome 'eGFR 1y < 30'", "needs backticks"},
		{bySite("year", func(site, row int) any { return 2010 + row%5 }), outcome, "--without year leaves it out"},
		{bySite("hospital", func(site, row int) any { return row % 3 }), "--outcome 'hospital > 0'", "nnet(v_hospital > 0 ~ ."},
		{bySite("stay>7", func(site, row int) any { return row % 2 }), "--outcome 'stay>7'", "nnet(stay_7 ~ ."},
		{bySite("patient_id", func(site, row int) any { return 1000*site + row/12 }), outcome, "which row counts?"},
	} {
		if _, printed := prepareDemo(t, writeTables(t, c.table)+"--exact "+c.flags); !strings.Contains(printed, c.want) {
			t.Errorf("want %q in:\n%s", c.want, printed)
		} else if strings.Count(printed, `leaves out "site"`) > 1 {
			t.Errorf("want one reason for leaving out the site:\n%s", printed)
		}
	}
}

func TestARehearsalStopsForTheDecisionsOfRealNodes(t *testing.T) {
	export := func(seed uint64, factor float64, code int, stage string) string {
		random := rand.New(rand.NewPCG(seed, 1))
		text := "weight,smoker,stage,died\n"
		for row := range 300 {
			text += fmt.Sprintf("%.1f,%d,%s,%d\n", factor*(78+14*random.NormFloat64()), code+random.IntN(2), []string{"I", "II", stage}[row%3],
				random.IntN(2))
		}
		return text
	}
	for third, want := range map[string]string{
		export(3, 1.3, 0, "II"): "<nil>",
		export(3, 1, 1, "II"):   "another coding",
		export(3, 1, 0, "IV"):   `"IV" in 100 rows is not a level`,
		export(3, 2.2, 0, "II"): `confirm.weight = ["unit"]`,
	} {
		for _, mode := range []string{"", " --exact"} {
			m, printed := prepareDemo(t, writeTables(t, export(1, 1, 0, "II"), export(2, 1, 0, "II"), third)+"--outcome died"+mode)
			if m != nil {
				printed = "<nil>"
			}
			want := want
			if mode == "" && strings.Contains(third, "IV") { // the private model finds that level by itself
				want = "<nil>"
			}
			if !strings.Contains(printed, want) {
				t.Errorf("with%s, want %q in:\n%s", mode, want, printed)
			}
		}
	}
}

func TestAGeneratedNameFollowsTheTypedLine(t *testing.T) {
	write := func(flags string, isGiven bool) (name, text string) {
		folder, err := draft.New(draft.Dictionary{IsGiven: isGiven, Text: []byte("[variable]\na = {range = [0, 9]}\nb = {range = [0, 9]}\nc = {range = [0, 9]}\n" +
			"day = {range = [2020-01-01, 2021-01-01]}\ny = {levels = ['no', 'yes']}\n")})
		require.NoError(t, err)
		defer folder.Remove()

		d, _, err := parseDesign(t, proposeCommand, exactUnlessPrivate(flags))
		require.NoError(t, err)
		require.NoError(t, folder.Write(d.request()))

		written, err := os.ReadFile(folder.File())
		require.NoError(t, err)
		return folder.GeneratedName, string(written)
	}

	for _, flags := range []string{"--outcome y --model mlp", "--outcome y --rate 0.5", "--outcome y --privacy 3"} {
		name, _ := write(flags, false)
		narrowName, narrow := write(flags+" --without b,a", false)
		if again, _ := write(flags+" --without A --without b", false); narrowName == name || narrowName != again {
			t.Errorf("%s is named %s, and with --without %s or %s", flags, name, narrowName, again)
		}
		if !strings.Contains(narrow, "~ . - a - b") {
			t.Errorf("--without is lost in %s", narrow)
		}
	}

	if _, text := write("--outcome y", true); !strings.Contains(text, "y ~ .,") {
		t.Errorf("a given dictionary loses its date: %s", text)
	}
}

func TestATableAsItComesServesNewPatients(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	w := newWorkspace(t, "guide")
	for i, file := range strings.Fields(threeTables) {
		w.write(file, registry(i+1, 160, 2020+2*i))
	}
	w.write("new.csv", "Age,sex,alk.phos,admitted,futime\n35,F,90,2031-01-01,\n85,F,90,2031-01-01,unknown\n")

	// Both rehearsals warn before they start, and again beside their result.
	for _, command := range []string{"demo ", "sim --away 0 --runs 1 "} {
		if printed := w.run(exitOK, command+threeTables+" --outcome course --exact --rounds 2"); strings.Count(printed, "target leakage") != 2 {
			t.Errorf("want two warnings in:\n%s", printed)
		}
	}
	w.expect(w.run(exitInput, "demo "+threeTables+" --ask 'nnet(course ~ Age)'"), "say which value")

	w.startTestnet(threeTables)
	const propose = `study propose --home testnet/bern --exact --outcome 'course == "relapse"'`
	sendDraft := func(line string) string {
		return regexp.MustCompile(`study propose ask-.*`).FindString(w.run(exitInput, line))
	}

	// A person has to decide about a rare text in an outcome that must be complete, and the advice names a study that exists.
	refused := w.start(sendDraft(propose + " --outcome sex --complete"))
	refused.wait()
	check := w.start(regexp.MustCompile("data check --show --study [^ `]+").FindString(refused.output()) + " --home testnet/bern")
	check.wait()
	w.expect(check.output(), `"U" line 9`)

	sound := regexp.MustCompile(`(?m)^hospital-node (study propose .*--without.*)`).FindStringSubmatch(w.run(exitInput, propose))
	if sound == nil {
		t.Fatal("the proposer is not warned")
	}
	if printed := w.run(exitOK, sendDraft(sound[1])); strings.Contains(printed, "lacks information") {
		t.Errorf("the program finds fault with its own draft:\n%s", printed)
	}
	name := w.latestStudy("testnet/chur", 1)
	shown := w.run(exitOK, "study show --home testnet/chur "+name)
	if !regexp.MustCompile(`(?s)does not list are replaced.*a regression predict.*Protection`).MatchString(shown) || strings.Contains(shown, "reject") {
		t.Errorf("want this hospital's table, then the question, and no advice to reject:\n%s", shown)
	}
	w.approveAndWatch(1)

	printed := w.run(exitOK, "study results --home testnet/bern "+name)
	if !strings.HasPrefix(printed, "A regression predicts course == 'relapse' with an AUC") || !strings.Contains(printed, "  hospital-node predict") {
		t.Errorf("want the figures first, and the next command:\n%s", printed)
	}
	w.followAdvice(printed)
	w.expect(w.run(exitOK, "study results --verbose --home testnet/bern "+name), "Each hospital holds back")

	var scored struct{ Predictions []float64 }
	require.NoError(t, json.Unmarshal([]byte(w.run(exitOK, "predict new.csv --json --quiet --home testnet/bern --study "+name)), &scored))
	if risks := scored.Predictions; len(risks) != 2 || !(0 < risks[0] && risks[0] < risks[1]) {
		t.Errorf("the risks at 35 and 85 years are %v, want them to rise", risks)
	}
	w.expect(w.run(exitOK, sound[1]+" --json"), `"proposed":false`)

	// With a dictionary, too, the proposer has to read the warning first. It is for the proposer alone.
	w.expect(w.run(exitInput, propose), "target leakage", "nothing is proposed yet, because an input may be known only after")
	w.run(exitOK, sendDraft(propose))
	if shown := w.run(exitOK, "study show --home testnet/chur "+w.latestStudy("testnet/chur", 2)); strings.Contains(shown, "leakage") {
		t.Errorf("a partner reads:\n%s", shown)
	}
}
