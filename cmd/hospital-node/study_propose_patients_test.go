package main

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"consilium/internal/base/words"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// proteins returns a table with so many numbers beside an outcome of so many classes.
func proteins(rows, inputs int, classes ...string) string {
	random := rand.New(rand.NewPCG(1, 2))
	text := "course"
	for i := range inputs {
		text += fmt.Sprint(",Protein.", i)
	}
	for row := range rows {
		text += "\n" + classes[row%len(classes)]
		for range inputs {
			text += fmt.Sprintf(",%.2f", 1+8*random.Float64())
		}
	}
	return text + "\n"
}

func TestAProposerReadsWhatPatientsAStudyTakes(t *testing.T) {
	for _, c := range []struct{ table, flags, want string }{
		{proteins(60, 10, "a", "b"), "", ""},
		{proteins(60, 30, "a", "b"), "", "With 30 inputs, the model has at least 31 weights, and needs about 141 patients"},
		{proteins(60, 30, "a", "b"), "--test-fraction 0", "needs about 93 patients at all hospitals together; this one has 60."},
		{proteins(60, 10, "a", "b", "c"), "--model mlp", "at least 33 weights"},
		{proteins(60, 30, "a", "b"), "--privacy 3", ""},
		{proteins(60, 10, "a", "b"), "--test-fraction 0.1", "holds out about a third"},
		{proteins(60, 10, "a", "b"), "--test-fraction 0", ""},
	} {
		d, _, err := parseDesign(t, proposeCommand, exactUnlessPrivate("--outcome course "+c.flags))
		require.NoError(t, err)
		folder, _, err := proposalAt(t, d, words.SplitCommand(writeTables(t, c.table))[0])
		require.NoError(t, err)

		if got := strings.Join(d.describePatients(folder.Model), "\n"); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("with %q: got %q, want %q", c.flags, got, c.want)
		}
	}
}

func TestTheCallThatARehearsalAdvisesWorks(t *testing.T) {
	long.SkipIfShort(t)

	demo := words.SplitCommand("demo " + writeTables(t, proteins(180, 50, "stable", "stable", "relapse", "relapse", "stable")) + "--hospitals 3")
	printed := typeCommand(t, exitFailed, append(demo, "--outcome", `course == "relapse"`, "--exact", "--rounds", "2")...)
	advice := regexp.MustCompile(`(--ask '[^']*') passes`).FindStringSubmatch(printed)
	if advice == nil {
		t.Fatalf("no call is advised in:\n%s", printed)
	}
	typeCommand(t, exitOK, append(demo, words.SplitCommand(advice[1])...)...)
}

func TestTheWarningNamesALeakThatAnotherDetermines(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	text := "age,ct,ct_copy,cause,futime,died\n"
	for row := range 300 {
		ct := 10 + 20*(row%2) + random.IntN(15)
		text += fmt.Sprintf("%d,%d,%d,%s,%d,%d\n", 30+random.IntN(50), ct, 2*ct, []string{"", "a", "", "b"}[row%4], 1+random.IntN(900), row%2)
	}

	demo := writeTables(t, text) + "--hospitals 3 --exact --outcome died "
	_, printed := prepareDemo(t, demo)
	advice := regexp.MustCompile(`(?m)^.* --outcome died (--without \S+)$`).FindStringSubmatch(printed)
	if advice == nil || !regexp.MustCompile(`'Surv\(futime, died\)' --without \S*cause`).MatchString(printed) {
		t.Fatalf("want both remedies in:\n%s", printed)
	}
	if _, printed = prepareDemo(t, demo+advice[1]); strings.Contains(printed, "leakage") {
		t.Errorf("%s draws:\n%s", advice[1], printed)
	}
}
