package testnet

import (
	"math"
	"testing"

	"consilium/internal/test/cases"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/study"
)

// TestTwoNodesAnswerAsR runs two real nodes, each with the patients of two of heart's hospitals. They arrive at R's figures on
// oblivious transfer. With the help of a third one without patients they do so for a hundredth of the bytes.
func TestTwoNodesAnswerAsR(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	c := cases.Read(t, "heart-odds-ratios")
	four := asking(t, c.Data, c.Ask...)
	two := merged(t, four, "alps", "plains")
	two.Study.Reveal = study.RevealCoefficients
	exact, err := askNodes(t, four, Options{})
	require.NoError(t, err)
	c.Check(t, exact.Answers, false)

	ways := [][]string{{"university"}}
	if long.Run() { // TestSharesOfTwo has two real nodes on oblivious transfer
		ways = [][]string{nil, {"university"}}
	}
	var alone *AskReport
	for _, helpers := range ways {
		two.Study.Helpers = helpers
		r, err := askNodes(t, two, Options{})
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
