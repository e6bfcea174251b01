package testnet

import (
	"log/slog"
	"math"
	"slices"
	"testing"

	"consilium/internal/test/cases"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/table"
	"consilium/testnet/cohort"
)

// merged returns fewer hospitals, to which the tables of a cohort are dealt in turn.
func merged(c *cohort.Cohort, names ...string) *cohort.Cohort {
	fewer := &cohort.Cohort{Dictionary: c.Dictionary, Names: names}
	for range names {
		fewer.Tables = append(fewer.Tables, &table.Table{Dictionary: c.Dictionary, Columns: map[string][]float64{}})
	}
	for i, rows := range c.Tables {
		joint := fewer.Tables[i%len(names)]
		joint.Rows += rows.Rows
		for name, values := range rows.Columns {
			joint.Columns[name] = slices.Concat(joint.Columns[name], values)
		}
	}
	return fewer
}

// TestTwoNodesAnswerAsR runs two real nodes, each with the patients of two of heart's hospitals. They arrive at R's figures on
// oblivious transfer. With the help of a third one without patients they do so for a hundredth of the bytes.
func TestTwoNodesAnswerAsR(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	c := cases.Read(t, "heart-odds-ratios")
	four := cohortOf(t, c.Data)
	two := merged(four, "alps", "plains")
	q, err := analysis.Ask(c.Ask[0], analysis.Context{Dictionary: two.Dictionary, Exact: true, Coefficients: true})
	require.NoError(t, err)
	sums, err := analysis.Ask(c.Ask[0], analysis.Context{Dictionary: four.Dictionary, Exact: true})
	require.NoError(t, err)
	exact, err := Ask(t.Context(), AskOptions{Cohort: four, Questions: analysis.Together{sums}},
		Options{Logger: slog.New(slog.DiscardHandler), Tell: func(Event) {}})
	require.NoError(t, err)
	c.Check(t, exact.Answers, false)

	ways := [][]string{{"university"}}
	if long.Run() { // TestSharesOfTwo has two real nodes on oblivious transfer
		ways = [][]string{nil, {"university"}}
	}
	var alone *AskReport
	for _, helpers := range ways {
		r, err := Ask(t.Context(), AskOptions{
			Cohort:       two,
			Questions:    analysis.Together{q},
			Coefficients: true,
			Helpers:      helpers,
		}, Options{Logger: slog.New(slog.DiscardHandler), Tell: func(Event) {}})
		require.NoError(t, err)
		for i, w := range exact.Answers[0].Terms { // at most five steps open, so errors are those of the fourth
			g := r.Answers[0].Terms[i]
			off := float64((g.Estimate - w.Estimate) / w.StdError)
			spread := float64(g.StdError/w.StdError - 1)
			if math.Abs(off) > 1e-5 || math.Abs(spread) > 1e-4 {
				t.Errorf("%s is %v (%v), and R says %v (%v)", w.Term, g.Estimate, g.StdError, w.Estimate, w.StdError)
			}
		}
		t.Logf("%d members: %+v in %.1f s", len(r.Hospitals), *r.Shares, r.Seconds)
		if s := r.Shares; s.Bytes/int64(s.Steps) > 60e6 || s.Rounds > 1000 { // 10 s at 20 ms there and back
			t.Errorf("%+v", *r.Shares)
		}
		switch {
		case helpers == nil:
			alone = r
		case r.Shares.Steps > 5:
			t.Errorf("with a helper it is %+v", *r.Shares)
		case alone != nil && r.Shares.Bytes > alone.Shares.Bytes/100:
			t.Errorf("with a helper it is %+v, and without %+v", *r.Shares, *alone.Shares)
		}
	}
}
