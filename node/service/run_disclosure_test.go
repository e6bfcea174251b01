package service

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/job"
	"consilium/node/policy"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/node/study/proposal"
	"consilium/node/tables"
)

const (
	askedDictionary = "[variable]\nage = { range = [0, 120], step = 1 }\nsex = { levels = [\"f\", \"m\"] }\n" +
		"old = { levels = [\"no\", \"yes\"], value = \"age > 60\" }\n"
	askedStudy = "name = \"ages\"\ndictionary = \"d.toml\"\ntick = \"20ms\"\n[analysis]\nAges = \"table1(age + sex ~ old)\"\n"
)

// TestNobodyLearnsWhoIsHere: a study describes one patient of a hospital, who is there or not. The others come to the same bytes, and
// hear nothing else. In a study of many he is one of them, however few his hospital has.
func TestNobodyLearnsWhoIsHere(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		const dictionary = askedDictionary + "[population]\nadults = \"age >= 18\"\nhim = \"age == 95\"\n"
		answer := func(age int, population string) string {
			f := newFederation(t, 4)
			for i, home := range f.Homes {
				file := filepath.Join(t.TempDir(), "table.csv")
				exportOf(t, file, 80)
				if i == 3 {
					require.NoError(t, os.WriteFile(file, []byte(fmt.Sprintf("number,age,sex\n1,%d,f\n2,9,m\n3,8,f\n", age)), 0o600))
				}
				_, err := tables.Add(t.Context(), home, file)
				require.NoError(t, err)
			}
			who := "[lift.patients]\nname = \"A. Meier\"\nreason = \"a test\"\n"
			require.NoError(t, os.WriteFile(filepath.Join(f.Homes[3], policy.File), []byte(who), 0o600))
			text := strings.Replace(askedStudy, "tick", fmt.Sprintf("population = %q\ntick", population), 1)
			shown, err := NewClient(f.Homes[0]).Propose(t.Context(), Wanted{
				Person: "L. Keller",
				Files:  map[string][]byte{proposal.StudyFile: []byte(text), "d.toml": []byte(dictionary)},
			})
			require.NoError(t, err)
			if !strings.Contains(shown.Text, "old, age > 60: ") || !strings.Contains(shown.Text, "has no earlier study") {
				t.Errorf("it does not say whom the definitions concern:\n%s", shown.Text)
			}
			if !strings.Contains(shown.Text, "about 10") {
				t.Errorf("it does not say how long it takes:\n%s", shown.Text)
			}
			f.answerAll("ages", 1, 2, 3)
			f.wait(0, "ages", proposal.Finished)
			record, err := os.ReadFile(filepath.Join(f.Homes[3], "record.jsonl"))
			require.NoError(t, err)
			if !strings.Contains(string(record), `"event":"lifted","study":"ages"`) {
				t.Error("the record does not say who lifted the limit")
			}
			f.wait(3, "ages", proposal.Finished)
			f.sameResults("ages", 0, 3)
			result, err := os.ReadFile(filepath.Join(f.Homes[0], "results", "ages", "state"))
			require.NoError(t, err)
			return string(result)
		}
		if answer(10, "him") != answer(95, "him") {
			t.Error("the others see that somebody is 95")
		}
		if answer(10, "adults") == answer(95, "adults") {
			t.Error("the only adult of a hospital is left out")
		}
	})
}

// TestAChangedTableChangesNothing: what a study sums is the same bit for bit behind a restart, whatever became of the
// table meanwhile. Another study has the new one, as nothing else was opened.
func TestAChangedTableChangesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		for i := range f.stop {
			f.end(i)
		}
		place := job.Place{Home: f.Homes[0], Roster: f.Roster, Self: 1}
		file := filepath.Join(t.TempDir(), "table.csv")
		part := func(text string) (*job.Job, string) {
			t.Helper()
			s, err := study.Parse([]byte(text), func(string) ([]byte, error) { return []byte(askedDictionary), nil })
			require.NoError(t, err)
			p, err := job.New(t.Context(), place, s, file)
			require.NoError(t, err)
			state, err := p.Work.Start()
			require.NoError(t, err)
			update, err := p.Work.Update(state, rounds.Draw{})
			require.NoError(t, err)
			return p, fmt.Sprint(update)
		}
		exportOf(t, file, 80)
		before, sums := part(askedStudy)
		require.NoError(t, before.Begin())
		exportOf(t, file, 300)
		if after, again := part(askedStudy); again != sums || !after.Changed || after.Rows != 80 {
			t.Errorf("the study goes on with other rows: %d", after.Rows)
		}
		if next, _ := part(strings.Replace(askedStudy, "ages", "others", 1)); next.Rows == 80 {
			t.Errorf("220 patients more, and the next study reads %d", next.Rows)
		}
	})
}

// exportOf writes a table of so many patients.
func exportOf(t testing.TB, file string, patients int) {
	t.Helper()
	text := "number,age,sex\n"
	for i := range patients {
		text += fmt.Sprintf("%d,%d,%s\n", i, 40+i*i%47, []string{"f", "m"}[i%2])
	}
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
}
