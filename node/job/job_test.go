package job

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/nodetest"
	"consilium/node/policy"
	"consilium/node/record"
	"consilium/node/rounds"
	"consilium/node/study"
)

const (
	testMapping    = "file = 'rows.csv'\npatient = 'id'\nrow = 'all'\ncolumn.hiv = 'Serology'\n"
	testDictionary = `[variable]
age = { range = [0, 120] }
days = { range = [0, 30] }
hiv = { levels = ["no", "yes"] }
Serology = { levels = ["no", "yes"] }
exposed = { levels = ["no", "yes"], value = "hiv == 'yes'" }
long = { levels = ["no", "yes"], value = "nights > 5" }
[population]
old = "age >= 50"
positive = "Serology == 'yes'"
`
	testProgram = "[[tensor]]\nname = 'w'\ndtype = 'F32'\n"
	testTask    = `name = "t"
title = "t"
source = "invented"
max_rows = 1000
table = { header = true, separator = ",", missing = [""] }
feature = [{ column = "days", kind = "number", min = 0, max = 30 }]
label.rule = "nights > 5"
model.kind = "logistic"
training = { trainer = "fedsgd", rounds = 3, rate = 1.0, local_epochs = 1 }
fixed_point = { fraction_bits = 32, range = 1000000.0 }
single_file = { file = "all.csv", hospitals = 3 }
`
)

// jobOf reads a table of 60 patients with two rows each. They are 20 to 79 years old. The first 10 lack days in both rows, and the next 10
// in one. The last 6 have the code -9 for their nights, which the mapping confirms as a value.
func jobOf(t *testing.T, rules, text string) (*Job, error) {
	t.Helper()
	return jobReadBy(t, "confirm.nights = [-9]\n"+testMapping, rules, text)
}

func jobReadBy(t *testing.T, mapping, rules, text string) (*Job, error) {
	t.Helper()
	rows := "id,age,days,Serology,nights\n"
	for row := range 120 {
		patient := row / 2
		days := fmt.Sprint(row % 20)
		if patient < 10 || patient < 20 && row%2 == 0 {
			days = ""
		}
		nights := row % 12
		if patient >= 54 {
			nights = -9
		}
		rows += fmt.Sprintf("%d,%d,%s,%s,%d\n", 1000+patient, 20+patient, days, []string{"no", "yes"}[patient%2], nights)
	}

	f := nodetest.Honest(t, 3)
	for file, text := range map[string]string{"rows.csv": rows, "table.toml": mapping, policy.File: rules} {
		require.NoError(t, os.WriteFile(filepath.Join(f.Homes[0], file), []byte(text), 0o600))
	}
	s, err := study.Parse([]byte(text), func(name string) ([]byte, error) {
		return []byte(map[string]string{"d.toml": testDictionary, "task.toml": testTask, "p.toml": testProgram}[name]), nil
	})
	require.NoError(t, err)
	return New(t.Context(), Place{Home: f.Homes[0], Roster: f.Roster, Self: 1}, s, "")
}

func asking(keys string, questions ...string) string {
	text := "name = 's'\ndictionary = 'd.toml'\n" + keys + "\n[analysis]\n"
	for i, q := range questions {
		text += fmt.Sprintf("Q%d = %q\n", i, q)
	}
	return text
}

const taskStudy = "task = 'task.toml'"

func TestAJobCountsWhomItUses(t *testing.T) {
	for _, c := range []struct {
		study    string
		rows     int
		patients int
	}{
		{asking("", "table1(age + days)"), 120, 60},
		{asking("", "lm(days ~ age)"), 90, 50},
		{asking("", "lm(days ~ age, subset = age < 50)"), 30, 20},
		{asking("population = 'old'", "lm(days ~ age)"), 60, 30},
		{asking("", "lm(days ~ age, subset = age < 50)", "lm(days ~ age, subset = age >= 45 and age < 60)"), 50, 30},
		{taskStudy, 90, 50},
	} {
		j, err := jobOf(t, "", c.study)
		require.NoError(t, err)
		if want := (record.Counts{Patients: 60, Used: c.patients}); j.Rows != 120 || j.Used != c.rows || j.Counts != want {
			t.Errorf("%s: %d of %d rows and %+v, want %d of 120 and %+v", c.study, j.Used, j.Rows, j.Counts, c.rows, want)
		}
	}
}

func TestNoStudyReadsARefusedVariable(t *testing.T) {
	const (
		program          = "name = 's'\n[program]\nfile = 'p.toml'\n"
		programWithTable = "dictionary = 'd.toml'\n" + program
	)

	for _, c := range []struct {
		refused string
		study   string
		reads   string // "": it is allowed
	}{
		{"hiv", asking("", "table1(age + days + long)"), ""},
		{"HIV", asking("", "table1(hiv)"), "hiv"},
		{"serology", asking("", "table1(hiv)"), "hiv"},
		{"hiv", asking("", "table1(Serology)"), "Serology"},
		{"hiv", asking("", "table1(exposed)"), "hiv"},
		{"hiv", asking("", "lm(days ~ I(hiv == 'yes'))"), "hiv"},
		{"hiv", asking("", "lm(days ~ age, subset = hiv == 'yes')"), "hiv"},
		{"hiv", asking("complete = ['hiv']", "table1(age)"), "hiv"},
		{"hiv", asking("population = 'positive'", "table1(age)"), "Serology"},
		{"nights", asking("", "table1(long)"), "nights"},
		{"nights", taskStudy, "nights"},
		{"age", taskStudy, ""},
		{"days", programWithTable, "days"},
		{"hiv", programWithTable + "variables = ['age', 'exposed']", "hiv"},
	} {
		_, err := jobOf(t, fmt.Sprintf("refuse.variables = [%q]", c.refused), c.study)
		limit, isRefused := errors.AsType[*policy.LimitError](err)
		switch {
		case c.reads == "":
			require.NoError(t, err)
		case !isRefused || !strings.HasPrefix(limit.Why, "it reads "+c.reads+",") || strings.Contains(err.Error(), "lift"):
			t.Errorf("%s is refused, and the study is\n%s\ngot %v, want that it reads %s", c.refused, c.study, err, c.reads)
		}
	}

	// Without a dictionary, nobody knows what a program reads. This home runs no programs, so there is always some error.
	for text, want := range map[string]bool{program: true, programWithTable + "variables = ['age']": false} {
		_, err := jobOf(t, "refuse.variables = ['hiv']", text)
		if _, got := errors.AsType[*policy.LimitError](err); got != want {
			t.Errorf("%s\nis refused by the rule: %v, want %v (%v)", text, got, want, err)
		}
	}
}

func TestACodeInTheLabelOfATaskNeedsADecision(t *testing.T) {
	_, err := jobReadBy(t, testMapping, "", taskStudy)
	if got, want := fmt.Sprint(err), "nights: is -9 in 12 rows"; !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestATaskThatIsRunByHandWarnsOfEqualRows(t *testing.T) {
	j, err := jobOf(t, "", taskStudy+"\ntest_fraction = 0.0")
	require.NoError(t, err)
	work := j.Work.(rounds.Training)
	work.Train, work.Test, err = work.Train.SplitAlone(0.3, 1) // by the values that the task reads
	require.NoError(t, err)
	j.Work = work

	if got, want := strings.Join(j.About(), "\n"), "WARNING: The table has few distinct rows"; !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
