package study

import (
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
)

// With complete all questions are about the same patients. They lack no variable of the study, or none of those
// named.
func TestCompleteRestrictsAllQuestionsToCompleteCases(t *testing.T) {
	const dictionary = "missing = [\"\"]\n[variable]\nage = { range = [0, 120] }\nnyha = { levels = [\"I\", \"II\"] }\nef = { range " +
		"= [5, 90] }\n"
	parse := func(line string) (*Study, error) {
		text := "name = \"x\"\ndictionary = \"d.toml\"\n" + line + "\n[analysis]\na = \"lm(ef ~ age)\"\nb = \"lm(age ~ nyha)\"\n"
		return Parse([]byte(text), func(string) ([]byte, error) { return []byte(dictionary), nil })
	}
	for line, want := range map[string][2]int{"": {3, 3}, "complete = false": {3, 3}, "complete = true": {2, 2}, `complete = ["nyha"]`: {2, 3}} {
		s, err := parse(line)
		require.NoError(t, err)
		rows, _, err := table.Read([]byte("age,nyha,ef\n50,I,40\n60,II,30\n70,,50\n80,I,\n"), &table.Mapping{}, s.Variables())
		require.NoError(t, err)
		uses, err := s.Uses(rows)
		require.NoError(t, err)
		if uses[0].Rows != want[0] || uses[1].Rows != want[1] {
			t.Errorf("%s: %+v, want %v", line, uses, want)
		}
		if line == "complete = true" && (len(uses[1].LeftOut) != 2 || uses[1].LeftOut[1] != table.Missing{Variable: "ef", Rows: 1}) {
			t.Errorf("it does not say how many lack which variable: %+v", uses[1])
		}
	}
	for line, want := range map[string]string{
		`complete = ["nyah"]`: `line 3: complete: the dictionary has no variable "nyah"; did you mean "nyha"?`,
		`complete = "nyha"`:   "line 3: complete: write true, or the variables",
		"complete = []":       "line 3: complete: write true, or the variables",
		"complete = [3]":      `line 3: complete: the dictionary has no variable "3"`,
	} {
		if _, err := parse(line); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: %v, want %s", line, err, want)
		}
	}
}
