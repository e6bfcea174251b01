package curve

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// forget makes hospital 0 unlike the others. In each round without it the model moves a tenth of the way to one that has twice the
// loss on its patients, and 10 % less on all others. With it the model moves back as quickly.
func forget(losses [][]float64, away absence) {
	drift := 0.0
	for round := 1; round <= simulatedRounds; round++ {
		drift *= 0.9
		if away(0, round-1) {
			drift += 0.1
		}
		losses[0][round] *= 1 + drift
		for _, own := range losses[1:] {
			own[round] *= 1 - 0.1*drift
		}
	}
}

func TestTheFullestSetIsNotForgotten(t *testing.T) {
	const runs = 200
	fullest := Rule{Metric: "loss", Least: true, Fullest: true}
	between := func(from, to int) absence {
		return func(h, round int) bool { return h == 0 && round >= from && round < to }
	}

	// The bounds are on the mean regret. Like hospitals pay for the rule where the model still improves after the loss.
	for _, c := range []struct {
		name         string
		away         absence
		like, unlike float64
	}{
		{"gone after 5 %", between(4, 99), 0.02, 0.02},
		{"gone after 30 %", between(24, 99), 0.06, 0.04},
		{"gone after 70 %", between(56, 99), 0.02, 0.02},
		{"away for 30 % in four spells", func(h, round int) bool { return h == 0 && round%20 >= 14 }, 0.02, 0.02},
		{"away for 70 % in four spells", func(h, round int) bool { return h == 0 && round%20 >= 6 }, 0.02, 0.02},
		{"returns for the last 20 %", between(8, 64), 0.02, 0.08},
	} {
		for unlike, bound := range map[bool]float64{false: c.like, true: c.unlike} {
			mean := func(rule Rule) (total float64) {
				for run := range runs {
					losses, patients := simulatedLosses(rand.New(rand.NewPCG(uint64(run), 0)), 5)
					if unlike {
						forget(losses, c.away)
					}
					total += regret(t, rule, losses, patients, true, c.away)
				}
				return total / runs
			}

			got := mean(fullest)
			t.Logf("%s, unlike %v: %.1f %%, and %.1f %% by votes alone", c.name, unlike, 100*got, 100*mean(leastLoss))
			if !(got <= bound) {
				t.Errorf("%s, unlike %v: the kept model is %.1f %% worse than the best", c.name, unlike, 100*got)
			}
		}
	}
}

func TestOnlyAUnanimousVoteOverrulesTheFullestSet(t *testing.T) {
	rule := Rule{Metric: "loss", Least: true, Fullest: true}
	three := []int{1, 2, 3}
	four := []int{1, 2, 3, 4}

	for tally, want := range map[Tally]bool{{4, -4}: false, {4, -2}: true, {3, -3}: true} {
		var search Search
		var fullest Fullest
		for round, set := range [][]int{three, three, four} {
			candidate := Evaluation{round, math.Abs(float64(round - 1)), set}
			votes := Tally{}
			if search.NeedsVote(candidate) {
				votes = tally
			}
			rule.Judge(&search, candidate, votes)
			rule.Track(&fullest, search, candidate, votes)
			fullest = FullestOf(fullest.Numbers())
		}

		other := Other{Round: 2, TestedBy: 4}
		if want {
			other = Other{Round: 1, TestedBy: 3}
		}
		if choice := fullest.Choose(search); choice.ByFullest != want || choice.Other == nil || *choice.Other != other {
			t.Errorf("after the vote %v: %+v", tally, choice)
		}
	}
}

func TestAReportSaysWhomItsModelsDescribe(t *testing.T) {
	r := stoppedReport()
	r.Absences = []Absence{{"west", 3, 5}}
	r.Own[0].Points = losses(0.8, 0.4, 0.125, 0.3, 0.0625)
	r.Choice = Choice{ByFullest: true, TestedBy: 4, Other: &Other{Round: 4, TestedBy: 3}}
	html, err := HTML([]Report{r})
	require.NoError(t, err)

	for _, want := range []string{"the most hospitals tested", "all hospitals", "The other model, of round 4", "3 of 4 hospitals", "0.062"} {
		if !strings.Contains(r.Text(), want) || !strings.Contains(string(html), want) {
			t.Errorf("%q is missing from the page, or from\n%s", want, r.Text())
		}
	}

	for absence, want := range map[Absence][]string{
		{"west", 101, 200}: nil, {"west", 1, 24}: nil, {"west", 1, 25}: {"west"}, {"west", 92, 200}: nil, {"west", 91, 200}: {"west"},
	} {
		r.Points = losses(make([]float64, 201)...)
		r.Chosen = 100
		r.Absences = []Absence{absence}
		if got := r.Underserved(); !slices.Equal(got, want) {
			t.Errorf("%v: %v", absence, got)
		}
	}
}
