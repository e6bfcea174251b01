package analysis

import (
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/optimiser"
	"consilium/model/table"
)

// sumOver takes the next sum over some hospitals, which are numbered from 1. It returns those that did not abstain.
func sumOver(t *testing.T, all Together, known Known, tables []*table.Table, hospitals ...int) (Known, []int) {
	t.Helper()
	sum := make([]float64, all.Next(known))
	var included []int
	for _, h := range hospitals {
		part := all.Add(optimiser.CarryAt(known, h), tables[h-1])
		if part != nil {
			included = append(included, h)
		}
		for i, x := range part {
			sum[i] += x
		}
	}

	known, err := all.TakeOver(known, sum, included)
	require.NoError(t, err)
	return known, included
}

// untilVote trains at five hospitals, the last with too few test patients, and takes one more round without the fourth.
func untilVote(t *testing.T, calls ...string) (all Together, known Known, tables []*table.Table) {
	for _, call := range calls {
		all = append(all, question(t, call, Context{Dictionary: ward}))
	}
	tables = append(invented(), invented()[0], someRows(invented()[1], func(row int) bool { return row < 8 }))

	for known = (Known{}); all.TrainingRound(known) < 4; {
		if all.Voters(known) != nil || all.Next(known) == 0 {
			t.Fatalf("without a dropout there is a vote, or no training: %s", all.Answer(known)[0].Refused)
		}
		known, _ = sumOver(t, all, known, tables, 1, 2, 3, 4, 5)
	}
	known, _ = sumOver(t, all, known, tables, 1, 2, 3, 5)
	return all, known, tables
}

func TestAVoteIsARoundOfItsOwn(t *testing.T) {
	all, known, tables := untilVote(t, "nnet(died ~ age, hidden = 2, rounds = 6)", "nnet(bmi ~ age, hidden = 2, rounds = 6)")

	names := map[string]bool{}
	for range all {
		models, _ := all.Networks(known)
		if !reflect.DeepEqual(all.Voters(known), []int{1, 2, 3, 5}) || all.Next(known) != 2 || all.TrainingRound(known) != 0 ||
			len(models) != 1 || names[models[0]] {
			t.Fatalf("%v vote on %q in %d values", all.Voters(known), models, all.Next(known))
		}
		names[models[0]] = true

		var voters []int
		if known, voters = sumOver(t, all, known, tables, 1, 2, 3, 5); !reflect.DeepEqual(voters, []int{1, 2, 3}) {
			t.Errorf("%v have voted", voters)
		}
	}
	if all.TrainingRound(known) != 5 {
		t.Errorf("round %d follows the votes", all.TrainingRound(known))
	}
}

func TestAVoteDoesNotChangeTheTraining(t *testing.T) {
	all, known, tables := untilVote(t, "nnet(died ~ age, hidden = 2, rounds = 6)")
	_, unchosen, _ := untilVote(t, `nnet(died ~ age, hidden = 2, rounds = 6, best = "last")`)

	if _, err := all.TakeOver(known, []float64{3, 2}, []int{1, 2, 3}); err == nil {
		t.Error("three ballots add up to 2")
	}
	voted, _ := sumOver(t, all, known, tables, 1, 2, 3)
	abandoned, err := all.TakeOver(known, nil, nil)
	require.NoError(t, err)

	for i, known := range []Known{voted, abandoned} {
		report, _ := all.Trainings(known)[0].Report()
		if !reflect.DeepEqual(known["0/weights"], unchosen["0/weights"]) || report.Votes != 1-i || report.Unequal != i {
			t.Errorf("%d votes and %d comparisons without one lead to other weights", report.Votes, report.Unequal)
		}
	}
}

func TestNoAdviceToTrainLongerWhileTheTestLossRises(t *testing.T) {
	tables := invented()
	random := rand.New(rand.NewPCG(1, 1))
	for _, rows := range tables { // so that there is nothing to learn
		for i := range rows.Rows {
			rows.Columns["died"][i] = float64(random.IntN(2))
			rows.Columns["age"][i] = float64(18 + random.IntN(80))
			rows.Columns["bmi"][i] = float64(18 + random.IntN(20))
		}
	}

	for best, want := range map[string]string{"loss": "the best loss", "last": "it overfits"} {
		call := `nnet(died ~ age + bmi + hba1c + visits, hidden = 6, optimizer = "adam", rate = 0.05, rounds = 60, best = "` + best + `")`
		if note := ask(t, unlimited(t, call, Context{Dictionary: ward}), tables)[0].Note; !strings.Contains(note, want) ||
			strings.Contains(note, "more rounds") {
			t.Errorf("best = %s: %s", best, note)
		}
	}
}

func TestANetworkStopsEarlyOnlyForAllHospitals(t *testing.T) {
	const patience = 3
	tables := append(invented(), invented()[0])

	// train returns the best and the last round, if the fourth hospital misses so many rounds from the one after leaves on.
	train := func(forAll bool, leaves, misses int) (best, last int) {
		c := Context{Dictionary: ward, StopForAll: forAll, Patience: patience}
		all := Together{question(t, `nnet(died ~ age, hidden = 2, best = "accuracy")`, c)}
		known := Known{}
		for all.Next(known) > 0 {
			present := []int{1, 2, 3, 4}
			if round := all.TrainingRound(known); round > leaves && round <= leaves+misses {
				present = present[:3]
			}
			if voters := all.Voters(known); voters != nil {
				present = voters
			}
			known, _ = sumOver(t, all, known, tables, present...)
		}
		training := all.Trainings(known)[0]
		return training.BestRound, len(training.Curve) - 1
	}

	// A round's sum evaluates the model of the round before, so the hospital leaves just after it has tested the best one.
	best, last := train(false, 0, 0)
	for misses, later := range map[int]int{0: 0, 4: 4, 300: 2 * patience} {
		if _, got := train(true, best+1, misses); got != last+later {
			t.Errorf("with %d missed rounds the training stops after round %d, want %d", misses, got, last+later)
		}
		if _, got := train(false, best+1, misses); got != last {
			t.Errorf("with %d missed rounds and without the key the training stops after round %d, want %d", misses, got, last)
		}
	}
}
