package curve

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

var leastLoss = Rule{Metric: "loss", Least: true}

const simulatedRounds = 80

type absence = func(hospital, round int) bool

// simulatedLosses returns each hospital's test loss in each round, and its number of test patients. The model overfits early, late or
// never, and the hospitals differ in case mix and in size.
func simulatedLosses(random *rand.Rand, hospitals int) (losses [][]float64, patients []float64) {
	turn := []float64{10, 35, 200}[random.IntN(3)]
	pace := 4 + 16*random.Float64()
	for range hospitals {
		own := []float64{}
		scale := math.Exp(0.4 * random.NormFloat64())
		for round := range simulatedRounds + 1 {
			loss := 0.5 + 0.3*math.Exp(-float64(round)/pace) + 0.3*math.Pow(max(float64(round)-turn, 0)/50, 1.5)
			own = append(own, scale*(loss+0.01*random.NormFloat64()))
		}
		losses = append(losses, own)
		patients = append(patients, math.Round(math.Exp(5+0.7*random.NormFloat64())))
	}
	return losses, patients
}

// regret plays a search, and returns how much worse the kept model is than the best one, relative to that, on all test patients.
func regret(t *testing.T, rule Rule, losses [][]float64, patients []float64, votes bool, away absence) float64 {
	joint := func(round int, away func(hospital, round int) bool) Evaluation {
		e := Evaluation{Round: round}
		tested := 0.0
		for h, n := range patients {
			if !away(h, round) {
				e.Value += n * losses[h][round]
				tested += n
				e.Set = append(e.Set, h)
			}
		}
		e.Value /= tested
		return e
	}

	var search Search
	var fullest Fullest
	var all []float64
	for round := range simulatedRounds + 1 {
		all = append(all, joint(round, func(int, int) bool { return false }).Value)
		candidate := joint(round, away)
		var sum []float64
		if votes && search.NeedsVote(candidate) {
			sum = make([]float64, BallotLength)
			for _, h := range candidate.Set {
				for i, x := range leastLoss.Ballot(losses[h][round], losses[h][search.Best.Round]) {
					sum[i] += x
				}
			}
		}

		tally, err := TallyOf(sum, len(patients))
		require.NoError(t, err)
		rule.Judge(&search, candidate, tally)
		rule.Track(&fullest, search, candidate, tally)
		search = SearchOf(search.Numbers())
		fullest = FullestOf(fullest.Numbers())
	}
	if fullest.Choose(search).ByFullest {
		return all[fullest.Best.Round]/slices.Min(all) - 1
	}
	return all[search.Best.Round]/slices.Min(all) - 1
}

func TestVotesKeepAGoodModelUnderDropouts(t *testing.T) {
	const runs, tolerance = 200, 0.04

	for name, c := range map[string]struct {
		hospitals int
		draw      func(*rand.Rand) absence
	}{
		"one is gone early": {4, func(r *rand.Rand) absence {
			from := 2 + r.IntN(10)
			return func(h, round int) bool { return h == 0 && round >= from }
		}},
		"one joins late": {4, func(r *rand.Rand) absence {
			until := 20 + r.IntN(50)
			return func(h, round int) bool { return h == 0 && round < until }
		}},
		"one comes and goes": {4, func(r *rand.Rand) absence {
			return func(h, _ int) bool { return h == 0 && r.IntN(2) == 0 }
		}},
		"two are away in turn": {4, func(*rand.Rand) absence {
			return func(h, round int) bool { return h == 0 && round >= 10 && round < 45 || h == 1 && round >= 45 }
		}},
		"a random tenth of 50 is away": {50, func(r *rand.Rand) absence {
			return func(int, int) bool { return r.IntN(10) == 0 }
		}},
	} {
		percentile95 := func(rule Rule, votes bool) float64 {
			var regrets []float64
			for run := range runs {
				random := rand.New(rand.NewPCG(uint64(run), 0))
				losses, patients := simulatedLosses(random, c.hospitals)
				regrets = append(regrets, regret(t, rule, losses, patients, votes, c.draw(random)))
			}
			slices.Sort(regrets)
			return regrets[runs*95/100]
		}

		voted := percentile95(leastLoss, true)
		both := percentile95(Rule{Metric: "loss", Least: true, Fullest: true}, true)
		t.Logf("%s: %.1f %% with votes, %.1f %% with the fullest set too, %.1f %% with neither", name, 100*voted, 100*both,
			100*percentile95(leastLoss, false))
		if worst := max(voted, both); !(worst <= tolerance) {
			t.Errorf("%s: the kept model is up to %.1f %% worse than the best", name, 100*worst)
		}
	}
}

func TestJudge(t *testing.T) {
	rule := Rule{Metric: "loss", Least: true, Patience: 3}
	search := Search{}
	four := []int{1, 2, 3, 4}
	three := []int{1, 2, 3}

	for round, c := range []struct {
		value      float64
		set        []int
		tally      Tally
		vote, wins bool
	}{
		{5, four, Tally{}, false, true},
		{5, four, Tally{}, false, false},
		{9, three, Tally{3, 1}, true, true}, // the joint figure has jumped
		{8, three, Tally{}, false, true},
		{1, four, Tally{4, 0}, true, false}, // a tie
		{9, four, Tally{}, true, false},     // too few voters
		{1, four, Tally{3, -3}, true, false},
	} {
		candidate := Evaluation{round, c.value, c.set}
		if rule.Exhausted(search) || search.NeedsVote(candidate) != c.vote || rule.Judge(&search, candidate, c.tally) != c.wins {
			t.Fatalf("round %d: %+v", round, search)
		}
		search = SearchOf(search.Numbers())
	}

	if !rule.Exhausted(search) || search.Best.Round != 3 || search.Votes != 3 || search.Unequal != 1 {
		t.Errorf("%+v", search)
	}
}

func TestTallyOfRefusesWhatIsNoSumOfBallots(t *testing.T) {
	for _, sum := range [][]float64{{0, 0}, {5, 1}, {3, 5}, {3, -5}, {3, 2}, {4, -1}, {2.5, 0.5}, {3, 0.5}, {math.NaN(), 1}, {3, math.NaN()}} {
		if tally, err := TallyOf(sum, 4); err == nil {
			t.Errorf("%v passes as %+v", sum, tally)
		}
	}
	if tally, err := TallyOf([]float64{3, -1}, 4); err != nil || tally != (Tally{3, -1}) {
		t.Errorf("%+v, %v", tally, err)
	}
}

func TestASearchOfAnEarlierReleaseContinuesWithAVote(t *testing.T) {
	points := losses(4, 1, 50, 2)
	for release, numbers := range map[string][]float64{"0.3.0": {1, 0, 0.7, 1, 0, 200, 200}, "0.4.0": {1, 2, 200, 1, 4, 0}} {
		search := leastLoss.Resume(numbers, func() []Point { return points })
		if search.Best.Round != 1 || search.Best.Value != 1 || search.Since != 2 || !search.NeedsVote(Evaluation{Set: []int{1, 2, 3}}) {
			t.Errorf("%s: %+v", release, search)
		}
	}
	if !SearchOf([]float64{1, 0, 200, 1, 9, 7}).IsStale() {
		t.Error("a finished study of release 0.4.0 that kept its last model now has another")
	}
}

func TestOnlyAChosenModelIsMarkedAsTheBest(t *testing.T) {
	for _, lastKept := range []bool{false, true} {
		r := stoppedReport()
		r.LastKept = lastKept
		html, err := HTML([]Report{r})
		require.NoError(t, err)
		if strings.Contains(string(html), "Best round") == lastKept {
			t.Errorf("the last model is kept: %v, and so is the mark", lastKept)
		}
	}
}

func TestAReportSaysThatNoModelCouldBeChosen(t *testing.T) {
	for metric, want := range map[string]bool{"auc": true, "loss": false, "": false} {
		points := []Point{{Round: 2, Metrics: map[string]float64{"loss": 0.5}}}
		r := Report{Metrics: []string{"loss", "auc"}, Points: points, Rounds: 2, Rule: Rule{Metric: metric}, Chosen: 2, End: Finished}
		if text := r.Text(); strings.Contains(text, "to choose by") != want {
			t.Errorf("with best = %q, want the sentence %v:\n%s", metric, want, text)
		}
	}
}
