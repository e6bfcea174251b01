package testnet

import (
	"encoding/json"
	"log/slog"
	"strings"
	"testing"

	"consilium/internal/test/cases"
	"consilium/internal/test/long"
	"consilium/internal/test/realdata"
	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/node/rounds"
	"consilium/protocol"
	"consilium/testnet/cohort"
)

// TestNodesAnswerAsR checks that real nodes arrive at R's figures with every scheme, and that the opened sums are enough to
// compute these again.
func TestNodesAnswerAsR(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	takes := long.Some(t, 2)  // other schemes add up the same parts
	asked := long.Some(t, 11) // model/analysis compares every case with R, without nodes
	thinned := long.Thin(t, 11)
	for _, c := range cases.All(t, "") {
		if !asked() {
			continue
		}
		t.Run(c.Name, func(t *testing.T) {
			committee := cohortOf(t, c.Data)
			if c.Name == "transplant-firth" { // it takes dozens of rounds, and no figure depends on the hospitals
				committee = merged(committee, committee.Names[:3]...)
			}
			for _, scheme := range []string{protocol.SchemeShamir, protocol.SchemeMasked, protocol.SchemePaillier} {
				many := strings.Contains(c.Name, "imputed") && !long.Run() // steps, and totals in each
				if scheme != protocol.SchemeShamir && (many || !takes()) || scheme == protocol.SchemePaillier && !long.Run() || !thinned() {
					continue
				}
				t.Run(scheme, func(t *testing.T) {
					r, err := askAll(t, committee, scheme, nil, c.Ask...)
					require.NoError(t, err)
					if r.AggregateError != 0 || r.Scheme != scheme {
						t.Errorf("sums of scheme %s are off by %d", r.Scheme, r.AggregateError)
					}
					c.Check(t, r.Answers, false)
					c.Check(t, fromSums(t, committee, r.sums, c.Ask), false)
				})
			}
		})
	}
}

func cohortOf(t testing.TB, data string) *cohort.Cohort {
	t.Helper()
	if data != "ward" && data != "transplant" {
		c, err := cohort.FromTask(t.Context(), data, realdata.Of(t, data), 0, 1)
		require.NoError(t, err)
		return c
	}
	dictionary, tables := cases.Invented(t, data, t.TempDir())
	c, err := cohort.FromFiles(t.Context(), dictionary, tables, 0, cohort.Asked{})
	require.NoError(t, err)
	return c
}

// fromSums returns the answers that follow from the opened sums, without any rows.
func fromSums(t *testing.T, c *cohort.Cohort, sums []protocol.Vector, texts []string) []analysis.Answer {
	t.Helper()
	var all analysis.Together
	for _, text := range texts {
		q, err := analysis.Ask(text, analysis.Context{Dictionary: c.Dictionary, Exact: true})
		require.NoError(t, err)
		all = append(all, q)
	}
	work := rounds.Questions{Ask: all}
	state, err := work.Start()
	for _, sum := range sums {
		require.NoError(t, err)
		state, err = work.Apply(state, sum)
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

	c := cohortOf(t, "ward")
	texts := []string{
		"table1(age + smoker + hba1c ~ arm)", "table(smoker, died)", "table(sex, died, strata(hospital))",
		"survfit(Surv(days, died) ~ arm)",
		"coxph(Surv(days, died) ~ age + sex + strata(hospital))", "glm(died ~ age + sex*arm, binomial)", "lm(bmi ~ age + smoker)",
		"glm(visits ~ age + offset(log(months)) + strata(hospital), poisson)",
	}
	r, err := askAll(t, c, protocol.SchemeShamir, nil, texts...)
	require.NoError(t, err)
	want, err := json.Marshal(r.Answers)
	require.NoError(t, err)
	got, err := json.Marshal(fromSums(t, c, r.sums, texts))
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
			committee := cohortOf(t, c.Data)
			ask := AskOptions{Cohort: committee, Coefficients: true}
			for _, text := range c.Ask {
				q, err := analysis.Ask(text, analysis.Context{Dictionary: committee.Dictionary, Exact: true, Coefficients: true})
				require.NoError(t, err)
				ask.Questions = append(ask.Questions, q)
			}
			opt := Options{Logger: slog.New(slog.DiscardHandler), Tell: func(Event) {}}
			r, err := Ask(t.Context(), ask, opt)
			require.NoError(t, err)
			if r.Shares == nil || r.Shares.Coefficients == 0 || r.Threshold != 2 {
				t.Errorf("%+v", r)
			}
			c.Check(t, r.Answers, false)
			ask.Faults = []string{"kill:x@1:open"}
			if _, err := Ask(t.Context(), ask, opt); err == nil {
				t.Error("a fault was taken that nobody strikes with")
			}
		})
	}
}

func TestRehearsalSaysWhereAStudyDiffers(t *testing.T) {
	const line = "A real study computes survival curves and quartiles differently"
	median := analysis.Number(60)
	answers := []analysis.Answer{
		{Curve: []analysis.Point{{Strata: "all", Time: 9, Estimate: 0.5}}},
		{Table: []analysis.Cell{{Variable: "age", N: 50, Mean: &median, SD: &median, Q1: &median, Median: &median, Q3: &median}}},
	}

	for _, r := range []AskReport{{Answers: answers, exact: true}, {Answers: answers}, {Answers: []analysis.Answer{{}}, exact: true}} {
		text := r.Text(nil)
		differs := r.exact && len(r.Answers) == 2
		if strings.Contains(text, line) != differs ||
			strings.Contains(text, "A real study computes") != differs {
			t.Error(text)
		}
	}
}
