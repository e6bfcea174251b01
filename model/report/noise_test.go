package report

import (
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/analysis/result"
	"consilium/model/privacy"
	"consilium/model/table"
)

func TestEveryFormOfAPrivateAnswerShowsItsNoise(t *testing.T) {
	number := func(x analysis.Number) *analysis.Number { return &x }
	age := func(group string, missing, limit analysis.Count) analysis.Cell {
		return analysis.Cell{Variable: "age", Group: group, N: 900, Missing: missing, MissingLimit: limit,
			Mean: number(70), SD: number(11), MeanMargin: number(1.5), SDMargin: number(2.5)}
	}
	table1 := analysis.Answer{
		Table: []analysis.Cell{age("no", 0, 61), age("yes", 300, 0), age("", 310, 0)},
		Tests: []analysis.Comparison{{Variable: "age", SMD: number(0.2)}},
	}
	regression := analysis.Answer{Terms: []analysis.Term{{Term: "age", Estimate: 1, StdError: 1, More: &result.Figures{result.Widening: 6}}}}

	for want, a := range map[string]analysis.Answer{
		"±1.5": table1, "(±2.5)": table1, "≤61": table1, "×6.00": regression, "epsilon = 3, delta = 0.00001": {Refused: "too few patients"},
	} {
		a.Privacy = &privacy.Guarantee{Epsilon: 3, Delta: 1e-5}
		d := &table.Dictionary{}
		page, err := HTML(Page{Dictionary: d, Answers: []analysis.Answer{a}})
		require.NoError(t, err)

		for _, shown := range []string{Text(a, d), string(page)} {
			if !strings.Contains(shown, want) || strings.Contains(shown, "quartiles") {
				t.Errorf("want %q and no quartiles in\n%s", want, shown)
			}
		}
	}
}
