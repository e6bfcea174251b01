package main

import (
	"os"
	"regexp"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/table"
)

// shellTraining speaks the frames of a training program, and never changes its one weight.
const shellTraining = `printf '{"type":"model","bytes":4,"tensors":[{"name":"w","dtype":"F32","shape":[1]}]}\n0000'
while read -r frame; do
  case $frame in *'"type":"round"'*) ;; *) continue ;; esac
  round=${frame#*'"round":'}
  printf '{"type":"update","round":%d,"examples":40,"bytes":4}\n0000' "${round%%,*}"
done
`

func TestAProposalOfAFolderKeepsWhatThePersonHasTyped(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newAgeingFederation(t)
	f.write("bern/config.toml", "program = 'sh'\n"+f.read("bern/config.toml"))
	f.write("train.sh", shellTraining)
	f.write("ward/labs.csv", "x\n1\n2\n")
	f.write("ward/vectors.txt", "1 2\n3 4\n")
	f.propose("--ask 'table1(age)' --dictionary dictionary.toml")

	const program = "study propose --home bern --program 'sh train.sh' --exact "
	for _, flags := range []string{"--folder ward", "--folder missing --reads data"} {
		f.expect(f.run(exitInput, program+flags), "--folder needs an existing folder, and --reads")
	}

	// Without --draft, the advised command would send what its author may only draft.
	const line = program + "--folder ward --reads data "
	printed := f.run(exitInput, line+"--public data/vectors.txt --again --draft")
	f.expect(printed, "declares that data/vectors.txt has no patients", "--folder "+f.path("ward")+" --exact --again --draft")

	// Studies with and without a dictionary do not get in each other's way.
	f.write("ward/large.raw", "")
	require.NoError(t, os.Truncate(f.path("ward/large.raw"), 257<<20))
	f.expect(f.run(exitOK, line), "can overwrite or delete its originals, even in the trial")
	f.propose("--ask 'table1(sex)'")
}

func TestAChangedDefinitionGivesAnExactModelANewStudy(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newAgeingFederation(t)
	const line = "--outcome readmitted --exact --without egfr"
	f.write("changed.toml", regexp.MustCompile(`(?m)^(age .*range = \[)\d+`).ReplaceAllString(f.read("dictionary.toml"), "${1}1"))
	f.propose("--ask 'table1(age)' --dictionary dictionary.toml")
	exact := f.propose(line)

	f.propose("--ask 'table1(sex)' --dictionary changed.toml")
	if f.propose(line) == exact {
		t.Error("the corrected dictionary gives the earlier study")
	}
}

func TestADictionaryIsExtendedOnlyIfAllItsDefinitionsStay(t *testing.T) {
	parse := func(text string) *table.Dictionary {
		d, err := table.ParseDictionary([]byte(text))
		require.NoError(t, err)
		return d
	}
	const age = "[variable]\nage = { label = 'Alter', range = [0, 120] }\n"
	earlier := parse(age)

	for text, want := range map[string]bool{
		age + "bmi = { range = [10, 60] }\n":         true,
		"missing = ['99']\n" + age:                   false,
		age + "[population]\nadults = 'age >= 18'\n": false,
	} {
		if got := extends(parse(text), earlier); got != want || extends(parse(text), nil) {
			t.Errorf("%q extends the dictionary: %t, want %t", text, got, want)
		}
	}

	if lacks(earlier, table.Variable{Name: "years", Label: "Alter"}) {
		t.Error("a variable with another name and the same label counts as lost")
	}
}
