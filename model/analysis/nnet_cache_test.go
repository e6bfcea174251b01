package analysis

import (
	"math"
	"reflect"
	"runtime"
	"slices"
	"sync"
	"testing"
	"weak"

	"consilium/model/curve"
	"consilium/model/optimiser"
	"consilium/model/table"
)

// hospitalsWithGaps returns four tables in which some ages are missing.
func hospitalsWithGaps() []*table.Table {
	tables := unlikeHospitals()
	for _, rows := range tables {
		for row := 0; row < rows.Rows; row += 9 {
			rows.Columns["age"][row] = math.NaN()
		}
	}
	return tables
}

func carrying(t *testing.T, calls ...string) (all Together) {
	for _, call := range calls {
		all = append(all, question(t, call, Context{Dictionary: ward, Carry: true}))
	}
	return all
}

// The fourth hospital misses some rounds, which brings votes and an old gradient, and every fifth sum follows a restart.
func TestACacheChangesNoResult(t *testing.T) {
	tables := hospitalsWithGaps()
	for _, calls := range [][]string{
		{`nnet(died ~ age + sex, hidden = 2, rounds = 12, best = "loss")`},
		{`nnet(died ~ age + sex, hidden = 2, rounds = 12, missing = "typical")`},
		{"nnet(bmi ~ age, hidden = c(2, 2), rounds = 12, rate = 0.1, test = 0)"},
		{"nnet(bmi ~ age + smoker, rounds = 12, epochs = 2)"},
		{"nnet(Surv(days, died) ~ age, hidden = 2, rounds = 12)"},
		{"nnet(pain ~ age, hidden = 2, rounds = 12)", "lm(bmi ~ age)", "nnet(pain ~ bmi, hidden = 2, rounds = 12)"},
	} {
		plain := carrying(t, calls...)
		var cached Together
		known := Known{}
		for sums := 0; plain.Next(known) > 0; sums++ {
			if sums%5 == 0 {
				cached = plain.Cached(tables...)
			}
			for i, rows := range tables {
				at := optimiser.CarryAt(known, i+1)
				part := cached.Add(at, rows)
				if !slices.Equal(part, plain.Add(at, rows)) || !reflect.DeepEqual(cached.EvaluateHere(known, rows), plain.EvaluateHere(known, rows)) {
					t.Fatalf("%s: hospital %d has other results after %d sums", calls, i+1, sums)
				}
				clear(part) // it belongs to the caller
			}

			present := []int{1, 2, 3, 4}
			if round := plain.TrainingRound(known); 5 <= round && round <= 7 {
				present = present[:3]
			}
			if voters := plain.Voters(known); voters != nil {
				present = voters
			}
			want, _ := sumOver(t, plain, known, tables, present...)
			if known, _ = sumOver(t, cached, known, tables, present...); !reflect.DeepEqual(known, want) {
				t.Fatalf("%s: the states differ after %d sums", calls, sums)
			}
		}
		if known["0/round"][0] != 13 {
			t.Errorf("%s: the training stopped before round %v", calls, known["0/round"])
		}
	}
}

// Trainings with other partners begin at the same weights, but standardise the same rows differently.
func TestConcurrentTrainingsShareACache(t *testing.T) {
	tables := hospitalsWithGaps()
	plain := carrying(t, `nnet(bmi ~ age, hidden = 2, rounds = 3, missing = "typical")`)
	cached := plain.Cached(tables...)

	var trainings sync.WaitGroup
	for _, partners := range [][]*table.Table{tables, tables[:3], tables[1:]} {
		known := learnUntil(t, plain, partners, func(known Known) bool { return plain.TrainingRound(known) == 1 })
		trainings.Go(func() {
			if !slices.Equal(cached.Add(known, tables[1]), plain.Add(known, tables[1])) {
				t.Error("an update has the standardisation of another training")
			}
		})
	}
	trainings.Wait()
}

func TestCachedQuestionsCanBeRestricted(t *testing.T) {
	rows := hospitalsWithGaps()[0]
	plain := carrying(t, "nnet(died ~ sex)")
	if got, want := plain.Cached(rows).Complete("age").Needs(rows), plain.Complete("age").Needs(rows); !slices.Equal(got, want) {
		t.Errorf("the complete cases are %v, want %v", got, want)
	}
	if got := plain.Cached(rows).Without([]bool{true}).Add(Known{}, rows); slices.Max(got) > 0 {
		t.Errorf("a hospital that withholds its patients adds %v", got)
	}
}

// A node keeps the questions of a study long after its end.
func TestACacheEndsWithItsTraining(t *testing.T) {
	tables := hospitalsWithGaps()
	plain := carrying(t, "nnet(died ~ age, hidden = 2, rounds = 2)")
	trainingSet := func(q *Question) weak.Pointer[table.Table] {
		train, _ := q.network().Split(q.usable(tables[0]))
		return weak.Make(train)
	}

	cached := plain.Cached(tables...)
	first := trainingSet(cached[0])
	learn(t, cached, tables)
	if trainingSet(cached[0]) != first {
		t.Fatal("the rows were split again")
	}

	runtime.GC()
	if first.Value() != nil {
		t.Error("the training set has outlived the cached questions")
	}
	runtime.KeepAlive(plain)
	runtime.KeepAlive(tables)
}

func TestEvaluatePooledRepeatsTheBestRound(t *testing.T) {
	tables := invented()
	for _, rows := range tables { // there is nothing to learn, so an early round is the best
		for i := range rows.Rows {
			rows.Columns["died"][i] = float64(i % 2)
		}
	}
	all := carrying(t, `nnet(died ~ age + sex + bmi + hba1c, hidden = 5, rounds = 30, rate = 2, best = "loss")`)
	byRound := map[int]curve.Point{}
	known := learnUntil(t, all, tables, func(known Known) bool {
		e := all.EvaluateHere(known, tables[0])[0]
		byRound[e.Round] = e
		return all.Next(known) == 0
	})

	best := all.Trainings(known)[0].BestRound
	got := all.EvaluatePooled(known, tables[0])[0]
	delete(got.Metrics, "auc") // which no round has
	if want := byRound[best]; best == 30 || got.Round != best || got.Tested != want.Tested || !reflect.DeepEqual(got.Metrics, want.Metrics) {
		t.Errorf("the chosen model has %+v, and round %d of 30 had %+v", got, best, byRound[best])
	}
}
