package study

import (
	"maps"
	"slices"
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
		if got := Respell(typed, d); got != want {
			t.Errorf("%s became %s, want %s", typed, got, want)
		}
	}
}

func TestEncodedQuestionsKeepTheOrderOfTheirTitles(t *testing.T) {
	const quoted = `Zones, "all"`
	s := Study{Name: "s", Dictionary: "d.toml", Privacy: &Privacy{Epsilon: 3}}
	s.Analysis = map[string]string{quoted: "lm(age ~ sex)", "Ages": "table1(age ~ sex)", "Men": "glm(sex ~ age, binomial)"}
	read := func(string) ([]byte, error) {
		return []byte("[variable]\nage = {range = [18, 110], step = 1}\nsex = {levels = ['f', 'm']}\n"), nil
	}

	for _, c := range []struct{ titles, want []string }{
		{[]string{quoted, "Ages", "Men"}, []string{quoted, "Ages", "Men"}},
		{nil, []string{"Ages", "Men", quoted}},
	} {
		text, err := EncodeInOrder(s, c.titles)
		require.NoError(t, err)
		parsed, err := Parse(text, read)
		require.NoError(t, err)

		var got []string
		for _, q := range parsed.Questions() {
			got = append(got, q.Title)
		}
		if !slices.Equal(got, c.want) || !maps.Equal(parsed.Analysis, s.Analysis) || parsed.Privacy == nil {
			t.Errorf("the titles are %q, want %q and the same study in\n%s", got, c.want, text)
		}
	}
}
