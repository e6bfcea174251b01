package table

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func TestADictionaryKeepsTheCodingOfItsCategories(t *testing.T) {
	written, err := ParseDictionary([]byte(`[variable]
stage = { levels = ["I", "II", "III"], ordered = true }
dose  = { levels = ["2.5", "10"], numeric = true }
arm   = { levels = ["1", "2"] }
`))
	require.NoError(t, err)

	encoded, err := json.Marshal(written)
	require.NoError(t, err)
	var decoded Dictionary
	require.NoError(t, json.Unmarshal(encoded, &decoded))

	for source, d := range map[string]*Dictionary{"TOML": written, "JSON": &decoded} {
		for _, v := range d.Variables {
			if v.Ordered != (v.Name == "stage") || v.AsNumber != (v.Name == "dose") {
				t.Errorf("from %s, %s has Ordered %t and AsNumber %t", source, v.Name, v.Ordered, v.AsNumber)
			}
		}
		if len(d.Variables) != 3 {
			t.Errorf("from %s there are %d variables, want 3", source, len(d.Variables))
		}
	}
}

func TestACodingIsRefusedWhereItHasNoMeaning(t *testing.T) {
	for keys, want := range map[string]string{
		`range = [0, 9], ordered = true`:                      "ordered is only for",
		`range = [0, 9], numeric = true`:                      "numeric is only for",
		`levels = ["f", "m"], numeric = true`:                 "numeric is only for",
		`levels = ["1", "2", "3"], numeric = true`:            "numeric is only for",
		`levels = ["1", "Inf"], numeric = true`:               "numeric is only for",
		`levels = ["1", "2"], numeric = true, ordered = true`: "numeric is only for",
	} {
		if _, err := ParseDictionary([]byte("variable.x = { " + keys + " }")); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", keys, err, want)
		}
	}
}
