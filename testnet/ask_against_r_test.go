package testnet

import (
	"encoding/json"
	"strings"
	"testing"

	"consilium/internal/test/cases"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/protocol"
)

// TestNodesAnswerAsR checks that real nodes arrive at R's figures with every scheme, as closely as a study can, and that the opened sums
// are enough to compute these again.
func TestNodesAnswerAsR(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	takes := long.Some(t, 2)  // other schemes add up the same parts
	asked := long.Some(t, 11) // model/analysis compares every case with R, also with exact curves and quartiles
	thinned := long.Thin(t, 11)
	for _, c := range cases.All(t, "") {
		// Only exact quartiles give R's figures in this case, and a study has none.
		if !asked() || c.Name == "heart-table1" {
			continue
		}
		t.Run(c.Name, func(t *testing.T) {
			m := asking(t, c.Data, c.Ask...)
			if c.Name == "transplant-firth" { // it takes dozens of rounds, and no figure depends on the hospitals
				m = merged(t, m, "alps", "coast", "plains")
			}
			m.LiftRules = c.Name == "ward-mixed" // its models differ by too few patients for one study
			for _, scheme := range []string{protocol.SchemeShamir, protocol.SchemeMasked, protocol.SchemePaillier} {
				many := strings.Contains(c.Name, "imputed") && !long.Run() // steps, and totals in each
				if scheme != protocol.SchemeShamir && (many || !takes()) || scheme == protocol.SchemePaillier && !long.Run() || !thinned() {
					continue
				}
				t.Run(scheme, func(t *testing.T) {
					m.Study.Scheme = scheme
					r, err := askNodes(t, m, Options{})
					require.NoError(t, err)
					if r.AggregateError != 0 || r.Scheme != scheme {
						t.Errorf("sums of scheme %s are off by %d", r.Scheme, r.AggregateError)
					}
					c.Check(t, r.Answers, true)
					c.Check(t, fromSums(t, r), true)
				})
			}
		})
	}
}

// fromSums returns the answers that follow from the opened sums, without any rows.
func fromSums(t *testing.T, r *AskReport) []analysis.Answer {
	t.Helper()
	all := r.asked
	work := rounds.Questions{Ask: all}
	state, err := work.Start()
	for _, sum := range r.sums {
		require.NoError(t, err)
		state, err = work.Apply(state, sum, nil)
	}
	require.NoError(t, err)
	var known analysis.Known
	require.NoError(t, known.UnmarshalBinary(state))
	if all.Next(known) != 0 {
		t.Fatal("the sums end before the answers")
	}
	return all.Answer(known)
}

// TestOpenedSumsAreTheAnswer checks for each kind of question that the opened sums alone give all figures of the answer, to the
// last digit.
func TestOpenedSumsAreTheAnswer(t *testing.T) {
	long.SkipIfShort(t)

	texts := []string{
		"table1(age + smoker + hba1c ~ arm)", "table(smoker, died)", "table(sex, died, strata(hospital))",
		"survfit(Surv(days, died) ~ arm)",
		"coxph(Surv(days, died) ~ age + sex + strata(hospital))", "glm(died ~ age + sex*arm, binomial)", "lm(bmi ~ age + smoker)",
		"glm(visits ~ age + offset(log(months)) + strata(hospital), poisson)",
	}
	r, err := askNodes(t, asking(t, "ward", texts...), Options{})
	require.NoError(t, err)
	want, err := json.Marshal(r.Answers)
	require.NoError(t, err)
	got, err := json.Marshal(fromSums(t, r))
	require.NoError(t, err)
	if string(got) != string(want) {
		t.Errorf("the sums say\n%s\nthe hospitals\n%s", got, want)
	}
}

// TestNodesAnswerWithCoefficientsAlone checks that real nodes that compute on shares arrive at R's figures, too.
func TestNodesAnswerWithCoefficientsAlone(t *testing.T) {
	long.SkipIfShort(t)

	for _, name := range []string{"heart-odds-ratios", "diabetes442-linear", "ward-logistic-by-hospital"} {
		t.Run(name, func(t *testing.T) {
			c := cases.Read(t, name)
			m := asking(t, c.Data, c.Ask...)
			m.Study.Reveal = study.RevealCoefficients
			r, err := askNodes(t, m, Options{})
			require.NoError(t, err)
			if r.Shares == nil || r.Shares.Coefficients == 0 || r.Threshold != 2 {
				t.Errorf("%+v", r)
			}
			c.Check(t, r.Answers, false)
			m.Faults = []string{"kill:1@1:open"}
			if _, err := askNodes(t, m, Options{}); err == nil {
				t.Error("a fault was taken that nobody strikes with")
			}
		})
	}
}
