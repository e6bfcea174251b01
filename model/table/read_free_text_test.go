package table

import (
	"encoding/json"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func TestFreeTextReachesOnlyAProgram(t *testing.T) {
	const dictionary = "[variable]\nnote = { text = true }\nage = { range = [0, 99] }\n"
	const rows = "note,age\n\"Fever, \"\"confused\"\"\nsince Monday\",70\n,40\n007,51\n"
	table, report := readText(t, dictionary, "", rows)
	require.NoError(t, report.Err())
	if got := string(table.CSV([]string{"note", "age"})); got != rows {
		t.Errorf("a program gets\n%s", got)
	}
	if text := report.Text(true); strings.Contains(text, "Fever") {
		t.Errorf("the report has a text:\n%s", text)
	}

	encoded, err := json.Marshal(table.Dictionary)
	require.NoError(t, err)
	var again Dictionary
	require.NoError(t, json.Unmarshal(encoded, &again))
	if !again.Find("note").Text {
		t.Errorf("beside a model the dictionary is %s", encoded)
	}

	for more, want := range map[string]string{
		"[population]\nsome = \"note > 3\"\n":       "free text, which only a program can read",
		"other = { text = true, range = [0, 1] }\n": "free text cannot have a range",
	} {
		if _, err := ParseDictionary([]byte(dictionary + more)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want an error with %q", more, err, want)
		}
	}
}
