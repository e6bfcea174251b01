package report

import (
	"strings"
	"testing"

	"consilium/model/analysis"
	"consilium/model/analysis/result"
)

// The page and the terminal explain the results of a regression, and of weights, in plain words.
func TestFollowUps(t *testing.T) {
	effect := analysis.Term{Term: "armnew", Ratio: "odds", Estimate: 0, ConfLow: -1, ConfHigh: 1, PValue: 0.5}
	smd := analysis.Number(0.98)
	a := analysis.Answer{
		Question: "glm(died ~ arm*sex, binomial, weights = ps(arm ~ age))",
		Terms:    []analysis.Term{effect},
		FollowUp: result.FollowUp{
			Effects:   []result.SubgroupEffect{{Term: effect, Where: "sex = male"}},
			TermTests: []result.TermTest{{Term: "arm:sex", DF: 2, Statistic: 7.626, PValue: 0.022, Test: "Wald, type II"}},
		},
		Errors: &result.Errors{Type: "robust"},
		Balance: []result.Balance{{Variable: "sex", Level: "male", Before: analysis.Means{Mean: []analysis.Number{0.5, 0.25}, SMD: &smd},
			After: analysis.Means{Mean: []analysis.Number{0.5, 0.5}}}},
		Weights: &result.Weights{
			Sum:        1177.5,
			Largest:    12.18,
			Effective:  []analysis.Number{269.3, 173.2},
			Treatment:  "arm",
			Groups:     []string{"usual", "new"},
			Propensity: []analysis.Term{effect},
		},
	}
	text := Text(a, ward)
	page := pageOf(t, a)
	for _, want := range []string{
		"armnew where sex = male         1.00   0.368 to 2.72   0.500",
		"arm:sex as a whole (Wald, type II): χ² = 7.626, df = 2, p = 0.022.",
		"Standard errors are robust", "none above 12.2. The effective sample size is 269 (usual) and 173 (new).",
		"arm = new", "sex = male",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is not in\n%s", want, text)
		}
	}
	for _, want := range []string{"Treatment: new, where sex is male", "Sex is male", "How alike the groups are", "arm:sex as a whole"} {
		if !strings.Contains(page, want) {
			t.Errorf("%q is not on the page", want)
		}
	}
}
