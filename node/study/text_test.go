package study

import (
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
)

func TestRespellChangesOnlyVariables(t *testing.T) {
	d, err := table.ParseDictionary([]byte(`[variable]
groesse   = { label = "Größe", range = [100, 220] }
asa_class = { label = "ASA class", levels = ["Rate", "II"] }
rate      = { range = [0, 9] }
`))
	require.NoError(t, err)

	for typed, want := range map[string]string{
		"lm(Größe ~ `ASA class`+Rate)":                 "lm(groesse ~ asa_class+rate)",
		"nnet(Rate ~ ., Rate = 0.1)":                   "nnet(rate ~ ., Rate = 0.1)",
		"lm(Rate ~ Age, subset = ASA_class == 'Rate')": "lm(rate ~ Age, subset = asa_class == 'Rate')",
		"lm(Rate ~": "lm(Rate ~",
	} {
		if got := Respell(typed, d, nil); got != want {
			t.Errorf("%s became %s, want %s", typed, got, want)
		}
	}
}
