package curve

import (
	"math/rand/v2"
	"testing"
)

// stopsAt plays a search with a patience of 10, in which every candidate loses its vote. It returns the last round, at most 200.
func stopsAt(forAll bool, evaluate func(round int) (float64, []int)) int {
	rule := Rule{Metric: "loss", Least: true, Patience: 10, ForAll: forAll}
	var search Search
	for round := range 200 {
		candidate := Evaluation{Round: round}
		candidate.Value, candidate.Set = evaluate(round)

		var tally Tally
		if search.NeedsVote(candidate) {
			tally = Tally{Voters: 3, Margin: -1}
		}
		rule.Judge(&search, candidate, tally)
		if search = SearchOf(search.Numbers()); rule.Exhausted(search) {
			return round
		}
	}
	return 200
}

func TestAbsencesDoNotUseUpThePatience(t *testing.T) {
	all := []int{1, 2, 3, 4}
	during := func(round, from, to int, set []int) []int {
		if round >= from && round <= to {
			return set
		}
		return all
	}

	for name, c := range map[string]struct {
		evaluate func(round int) (float64, []int)
		want     int
	}{
		"nobody is away":           {func(int) (float64, []int) { return 1, all }, 10},
		"the sets are unknown":     {func(int) (float64, []int) { return 1, nil }, 10},
		"one is away for 20":       {func(r int) (float64, []int) { return 1, during(r, 5, 24, all[1:]) }, 30},
		"only the sizes are known": {func(r int) (float64, []int) { return 1, make([]int, len(during(r, 5, 24, all[1:]))) }, 30},
		"one is lost for good":     {func(r int) (float64, []int) { return 1, during(r, 5, 200, all[1:]) }, 34},
		"two take turns":           {func(r int) (float64, []int) { return 1, all[r%2:][:3] }, 20},
		"the loss falls for 80":    {func(r int) (float64, []int) { return -float64(min(r, 80)), during(r, 0, 0, all[1:]) }, 90},
	} {
		if got := stopsAt(true, c.evaluate); got != c.want {
			t.Errorf("%s: the training stops in round %d, want %d", name, got, c.want)
		}
		if got := stopsAt(false, c.evaluate); got != 10 {
			t.Errorf("%s: a study without the key stops in round %d, want 10", name, got)
		}
	}
}

func TestWithNobodyAwayBothRulesStopAlike(t *testing.T) {
	for seed := range uint64(100) {
		losses, _ := simulatedLosses(rand.New(rand.NewPCG(seed, 0)), 1)
		evaluate := func(round int) (float64, []int) { return losses[0][min(round, simulatedRounds)], []int{1, 2, 3} }
		if got, want := stopsAt(true, evaluate), stopsAt(false, evaluate); got != want {
			t.Errorf("seed %d: the training stops in round %d, want %d", seed, got, want)
		}
	}
}

func TestALatecomerIsAwaitedUntilItCountsAsLost(t *testing.T) {
	rule := Rule{Metric: "loss", Patience: 2, ForAll: true}
	var search Search
	for evaluations := 1; evaluations <= 8; evaluations++ {
		rule.Judge(&search, Evaluation{Set: []int{1, 2, 3}}, Tally{})
		if rule.AwaitsLatecomer(search, 4) != (evaluations < 6) || rule.AwaitsLatecomer(search, 3) {
			t.Errorf("after %d evaluations: want a fourth hospital awaited until it has missed 6, and no other", evaluations)
		}
	}
}
