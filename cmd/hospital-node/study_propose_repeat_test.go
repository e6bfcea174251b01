package main

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/table"
)

func TestARepeatedLineOutlivesAnAddedVariable(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newAgeingFederation(t)
	lines := []string{"--outcome readmitted --exact --rounds 2", "--ask 'table1(sex)' --privacy 1 --name noisy"}
	if exec.Command("/usr/bin/python3", "-c", "import numpy").Run() == nil {
		f.write("bern/config.toml", "program = '/usr/bin/python3'\n"+f.read("bern/config.toml"))
		f.write("train.py", countingProgram)
		lines = append(lines, "--program '/usr/bin/python3 train.py' --exact --rounds 2")
	}

	f.write("narrow.toml", regexp.MustCompile(`(?m)^bmi .*\n`).ReplaceAllString(f.read("dictionary.toml"), ""))
	f.propose("--ask 'table1(age)' --dictionary narrow.toml")
	f.repeats = map[string]string{}
	for _, line := range lines {
		f.repeats[line] = f.propose(line)
	}
	time.Sleep(time.Second) // so that the next study is the latest
	f.followAdvice(f.run(exitInput, "study propose --home bern --ask 'lm(bmi ~ age)'"))
	f.expect(f.run(exitOK, "study variables --home bern"), "bmi")
	f.checkRepeats()

	// The others have not decided yet, so these studies will read a table that is imported now.
	f.expect(f.run(exitOK, "data add aachen.csv --home bern"), f.repeats[lines[1]][:12]+") is already approved here")

	again := f.propose(lines[0] + " --again")
	if repeated := f.propose(lines[0]); again == f.repeats[lines[0]] || repeated != again {
		t.Errorf("after %.12s, --again gives %.12s, and the line then gives %.12s", f.repeats[lines[0]], again, repeated)
	}
}

func TestARepeatedLineOutlivesAnImportThatChangesItsInputs(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newAgeingFederation(t)
	f.write("scores.toml", scoreDictionary)
	f.write("related.csv", scores(true))
	f.write("unrelated.csv", scores(false))

	// Each line is first given on one table, and repeated on the other.
	first := map[string]string{}
	for _, export := range []string{"related", "unrelated", "related"} {
		f.run(exitOK, "data add "+export+".csv --home bern")
		for line, hash := range first {
			if repeated := f.propose(line); repeated != hash {
				t.Errorf("on %s.csv, %s gives the study %.12s instead of %.12s", export, line, repeated, hash)
			}
		}

		line := "--outcome y --exact --dictionary scores.toml --name " + export
		first[line] = f.propose(line)
	}

	f.expect(f.run(exitOK, "study show related --home bern --verbose"), "y ~ . - total, decay = 1.25")
	f.expect(f.run(exitOK, "study show unrelated --home bern --verbose"), "y ~ ., decay = 1.5")
}

func TestAPrivateLinePaysOnceAndLendsNoDictionary(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newAgeingFederation(t)
	const line = "--outcome readmitted --privacy 3 --scheme shamir"
	printed := f.run(exitInput, "study propose --home bern "+line)
	f.expect(printed, "age (about 7", "smoker (", "The event is", "epsilon = 3, and needs about")
	f.expect(f.read("ask-*/dictionary.toml"), "range = [-4294967296, 4294967296]")
	expectAtMost(t, printed, 14, 140)

	// A draft that an earlier release has left under the same name is not passed off as the new one.
	file := regexp.MustCompile(`ask-\w{6}/study.toml`).FindString(printed)
	draft := f.read(file)
	f.write(file, strings.Replace(draft, "adaptive = TRUE, revision = 6", "decay = 1", 1))
	f.expect(f.run(exitInput, "study propose --home bern "+line), "delete that folder, and repeat")
	f.write(file, draft)
	f.followAdvice(printed)
	f.expect(f.run(exitOK, "study propose --home bern "+line), "Nothing was proposed")

	hash := f.propose(line)
	f.expect(f.until("study show --verbose --home chur "+hash, "(?s).*"), "A model needs about", "does not hide which items")
	f.approve(hash)
	f.awaitEnd(hash)
	f.expect(f.run(exitOK, "study results --home bern "+hash), "with an estimated AUC")
	f.expect(f.run(exitInput, "data held-out --home bern --out held.csv "+hash), "learned from all patients")

	// An exact study drafts ranges, and its dictionary is then the latest.
	printed = f.run(exitInput, "study propose --home bern --ask 'lm(bmi ~ age)'")
	f.expect(printed, "this study needs a new dictionary")
	f.followAdvice(printed)
	f.repeats = map[string]string{line: hash}
	f.checkRepeats()
}

func TestNamedInputsDraftOnlyThemselvesAndPayOnce(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newAgeingFederation(t)
	const line = "--outcome readmitted --inputs age,Sex,bmi --without bmi --scheme shamir"
	drafted := func(flags string) (printed string, variables []string) {
		printed = f.run(exitInput, "study propose --home bern "+flags)
		dictionary := f.read(regexp.MustCompile(`ask-\w{6}/dictionary.toml`).FindString(printed))
		d, err := table.ParseDictionary([]byte(dictionary))
		require.NoError(t, err)
		for _, v := range d.Variables {
			variables = append(variables, v.Name)
		}
		return printed, variables
	}

	printed, variables := drafted(line)
	if want := []string{"age", "sex", "readmitted"}; !slices.Equal(variables, want) {
		t.Errorf("the draft has %v, want %v", variables, want)
	}
	f.followAdvice(printed)
	f.expect(f.run(exitOK, "study propose --home bern "+line), "Nothing was proposed")
	f.repeats = map[string]string{line: f.propose(line)}

	// Another input extends that dictionary, and a model of all columns does not inherit it.
	if _, variables = drafted("--outcome readmitted --inputs age,egfr --scheme shamir"); len(variables) != 4 {
		t.Errorf("the second draft has %v, want egfr added", variables)
	}
	if printed, variables = drafted("--outcome readmitted --scheme shamir"); len(variables) != 11 {
		t.Errorf("the draft without --inputs has %v, want all columns", variables)
	}

	time.Sleep(time.Second) // so that the next study is the latest
	f.followAdvice(printed)
	f.checkRepeats()
}

func TestAPrivateLinePaysOnceAfterAStudyWithAnotherDictionary(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newAgeingFederation(t)
	f.propose("--ask 'table1(age)' --dictionary dictionary.toml")
	const line = "--outcome readmitted"
	f.repeats = map[string]string{line: f.propose(line)}

	time.Sleep(time.Second) // so that the next study is the latest
	f.write("narrow.toml", regexp.MustCompile(`(?m)^bmi .*\n`).ReplaceAllString(f.read("dictionary.toml"), ""))
	f.propose("--ask 'table1(sex)' --dictionary narrow.toml")
	f.checkRepeats()
}

func TestTheProposerOfARespelledPrivateLineIsWarned(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newAgeingFederation(t)
	const flags = " --privacy 3 --scheme shamir --dictionary dictionary.toml"
	const warning = "stop this study before the others approve"
	first := f.propose("--outcome 'age > 70'" + flags)
	f.expect(f.run(exitOK, "study propose --home bern --outcome '(age>70)'"+flags), "which is still open, asks the same", warning)

	f.approve(first)
	f.awaitEnd(first)
	f.expect(f.run(exitOK, "study propose --home bern --outcome 'age > 70.0'"+flags), "asked the same", warning)
	if printed := f.run(exitOK, "study propose --home bern --outcome 'age > 71'"+flags); strings.Contains(printed, "the same:") {
		t.Errorf("another threshold counts as asked before: %s", printed)
	}
}

func TestASideStudyShrinksNoModel(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newAgeingFederation(t)
	only := func(names string) string {
		return "[variable]\n" + strings.Join(regexp.MustCompile(`(?m)^(`+names+`) .*\n`).FindAllString(f.read("dictionary.toml"), -1), "")
	}
	f.write("side.toml", only("sex|readmitted"))
	f.write("sex.toml", only("sex"))

	f.propose("--ask 'table1(age)' --dictionary dictionary.toml --name ages")
	f.repeats = map[string]string{}
	for _, line := range []string{"--ask 'table1(age)' --privacy 1", "--outcome readmitted --exact --without egfr"} {
		f.repeats[line] = f.propose(line)
	}
	f.expect(f.run(exitOK, "study propose --home bern --outcome readmitted --exact --without egfr"), "The dictionary is that of the study ask-")

	// The second side study lacks even the outcome.
	const network = "study propose --home bern --outcome readmitted --exact --model mlp"
	for _, side := range []string{"side.toml", "sex.toml"} {
		f.propose("--ask 'table1(sex)' --dictionary " + side)
		f.checkRepeats()

		printed := f.run(exitInput, network+" --without bmi --name from-"+strings.TrimSuffix(side, ".toml"))
		f.expect(printed, "lacks age,", "hba1c, sodium, ejection")
		if draft := regexp.MustCompile(`ask-\w{6}/dictionary.toml`).FindString(printed); f.read(draft) != f.read("dictionary.toml") {
			t.Errorf("the draft has another dictionary than the earlier model:\n%s", f.read(draft))
		}
	}

	// Nothing is lost for another outcome, for inputs that the person leaves out or that the table lacks, or by a chosen dictionary.
	f.expect(f.run(exitOK, network+" --dictionary side.toml --draft"), "The dictionary is side.toml")
	f.propose("--ask 'table1(readmitted)' --dictionary side.toml")
	f.run(exitOK, "study propose --home bern --outcome sex --exact --draft")
	f.run(exitOK, network+" --without age,smoker,bmi,hba1c,sodium,ejection,systolic,haemoglobin --draft")
	f.write("bern/dictionary.toml", f.read("side.toml"))
	f.expect(f.run(exitOK, network+" --draft"), "The dictionary is bern/dictionary.toml")
	require.NoError(t, os.Remove(f.path("bern/dictionary.toml")))
	f.write("fewer.csv", regexp.MustCompile(`(?m)^[^,]*,([^,]*),.*,([^,]*)$`).ReplaceAllString(f.read("bern.csv"), "$1,$2"))
	f.run(exitOK, "data add fewer.csv --home bern")
	f.run(exitOK, network+" --rounds 3 --draft")
}

func TestAPrivateProgramWithADoubtPaysOnce(t *testing.T) {
	python := long.Torch(t)
	t.Parallel()

	f := newAgeingFederation(t)
	f.write("bern/config.toml", "program = '"+python+"'\n"+f.read("bern/config.toml"))
	f.write("train.py", "import consilium, numpy, torch\nmodel = torch.nn.Linear(1, 2)\n"+
		"model.bias.data += numpy.random.default_rng().random()\nconsilium.fit(model, inputs=['age'], outcome='readmitted')\n")
	f.write("notes.txt", "Any file but source code is a doubt.")
	f.write("narrow.toml", regexp.MustCompile(`(?m)^bmi .*\n`).ReplaceAllString(f.read("dictionary.toml"), ""))
	f.propose("--ask 'table1(age)' --dictionary narrow.toml")

	line := "--program '" + python + " train.py' --file notes.txt --privacy 3 --rounds 2"
	draft := regexp.MustCompile(`program-\w{6}`).FindString(f.run(exitInput, "study propose --home bern "+line))
	f.repeats = map[string]string{line: f.propose(draft + "/study.toml")}
	require.NoError(t, os.RemoveAll(f.path(draft)))
	f.checkRepeats()

	f.propose("--ask 'table1(bmi)' --dictionary dictionary.toml")
	f.checkRepeats()
}
