package catalogue

import (
	"errors"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/study/proposal"
)

// studiesOf0170 returns the studies that release 0.17.0 has left at a hospital, by their names.
func studiesOf0170(t *testing.T) map[string]*Entry {
	long.SkipIfShort(t)
	const archive, home = "../../../testnet/promises/data/0.17.0/stored.tar.xz", "hospitals/aachen"
	dir := t.TempDir()
	if out, err := exec.Command("tar", "-xJf", archive, "--no-same-owner", "-C", dir, home).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	c, err := Read(filepath.Join(dir, home))
	require.NoError(t, err)
	byName := map[string]*Entry{}
	for _, e := range c.Entries {
		byName[e.Name] = e
	}
	return byName
}

func TestAnyLikenessToAStudyOfAnEarlierReleaseStopsAProposal(t *testing.T) {
	stored := studiesOf0170(t)
	program := stored["program"].Study
	ended := *stored["killed-private"]
	ended.State = proposal.Over // as the upgrade leaves a study whose method is gone

	trains := "name = 'new'\nprogram.file = '" + program.Spec.External.File + "'\n"
	for _, c := range []struct {
		earlier      *Entry
		text, shared string
	}{
		{stored["question"], "name = 'question'\nanalysis.Q = 'table1(sex)'", "name"},
		{stored["question"], "name = 'new'\nanalysis.Q = 'glm(died~age+(sex), binomial)'", "question"},
		{stored["question"], "name = 'new'\nanalysis.Q = 'glm(died~age+sex, family=binomial)'", "question"},
		{stored["question"], "name = 'new'\nanalysis.Q = 'summary(glm(formula = died ~ sex + age, family = \"binomial\"))'", "question"},
		{stored["question"], "name = 'new'\nanalysis.Q = 'table1(stage + age ~ sex)'", "question"},
		{stored["question"], "name = 'new'\nanalysis.Q = 'glm(sex ~ age + died, binomial)'", ""},
		{stored["question"], "name = 'new'\nanalysis.Q = 'glm(died ~ age + sex + stage, binomial)'", ""},
		{stored["question"], "name = 'new'\nanalysis.Q = 'glm(died ~ age, binomial)'", ""},
		{stored["question"], "name = 'new'\nanalysis.Q = 'nnet(died ~ age + sex)'", ""},
		{stored["exact"], "name = 'new'\nanalysis.Q = \"nnet(died == 'no' ~ age, hidden = 2)\"", "outcome"},
		{stored["exact"], "name = 'new'\nanalysis.Q = 'nnet(sex ~ age)'", ""},
		{stored["private"], "name = 'new'\nprivacy.epsilon = 1\nanalysis.Q = 'nnet(died ~ age)'", "outcome"},
		{stored["killed-private"], "name = 'new'\nanalysis.Q = 'nnet(died ~ age)'", "outcome"},
		{&ended, "name = 'new'\nanalysis.Q = 'nnet(died ~ age)'", "outcome"},
		{stored["program"], trains + "rounds = 9", "program command"},
		{stored["question"], trains, ""},
	} {
		files := maps.Clone(program.Proposal.Files)
		files[proposal.StudyFile] = []byte("dictionary = 'dictionary.toml'\n" + c.text)
		_, err := (&proposal.Proposal{Files: files}).Parse(program.ID)
		if err != nil && !strings.Contains(err.Error(), program.Spec.External.File) { // which a question does not name
			t.Fatal(err)
		}

		err = New("", c.earlier).CheckUpgrade(files)
		stop, _ := errors.AsType[*UpgradeError](err)
		switch {
		case c.shared == "" && err == nil:
		case stop == nil || stop.shared != c.shared || !strings.Contains(err.Error(), c.earlier.Hash[:12]):
			t.Errorf("after %s, which is %s, this gives %v, want the same %q:\n%s", c.earlier.Name, c.earlier.State, err, c.shared, c.text)
		}
	}
}

func TestARetiredMethodIsRefusedBeforeAgainIsAskedFor(t *testing.T) {
	earlier := studiesOf0170(t)["exact"]
	files := maps.Clone(earlier.Study.Proposal.Files)
	files[proposal.StudyFile] = []byte("name = 'new'\ndictionary = 'dictionary.toml'\nanalysis.Q = 'nnet(died ~ age, optimiser = \"lbfgs\")'")

	err := New("", earlier).CheckUpgrade(files)
	if err == nil || !strings.Contains(err.Error(), `write optimiser = "carried-lbfgs"`) || strings.Contains(err.Error(), "--again") {
		t.Errorf("got %v, want only the replacement", err)
	}
}

func TestTheFileOfAnEarlierReleaseIsRecognisedWithoutItsDefaults(t *testing.T) {
	for name, e := range studiesOf0170(t) {
		lines := strings.SplitAfter(string(e.Study.Proposal.Files[proposal.StudyFile]), "\n")
		written := strings.Join(lines[slices.Index(lines, `name = "`+name+"\"\n"):], "")
		if !e.HasStudyFile([]byte(written)) || e.HasStudyFile([]byte("needs = 3\n"+written)) || !e.Answers(Request{Ask: true}) {
			t.Errorf("%s is not the answer to just this file:\n%s", name, written)
		}
	}
}
