package analysis

import (
	"crypto/sha256"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"gonum.org/v1/gonum/floats"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model"
	"consilium/model/analysis/internal/num"
	"consilium/model/curve"
	"consilium/model/optimiser"
	"consilium/model/table"
)

const carriedLBFGS = `, decay = 1, optimiser = "carried-lbfgs"`

var sixInputs = &table.Dictionary{Variables: []table.Variable{
	numeric("a", -9, 9, 0), numeric("b", -9, 9, 0), numeric("c", -9, 9, 0), numeric("d", -9, 9, 0), numeric("e", -9, 9, 0),
	numeric("f", -9, 9, 0), numeric("y", -99, 99, 0), levels("ill", "no", "yes"),
}}

// sixInputTables returns hospitals of these sizes. draw gets a patient's standard normal inputs, which it may change, and returns y. That is
// also the log odds of being ill.
func sixInputTables(sizes []int, draw func(hospital int, x []float64, r *rand.Rand) float64) (tables []*table.Table) {
	r := rand.New(rand.NewPCG(1, 2))
	for h, size := range sizes {
		rows := &table.Table{Dictionary: sixInputs, Rows: size, Columns: map[string][]float64{}}
		for i := range size {
			x := make([]float64, 6)
			for j := range x {
				x[j] = max(-3, min(3, r.NormFloat64()))
			}
			y := draw(h+1, x, r)
			for j, value := range append(x, y, num.Indicator(r.Float64() < model.Sigmoid(y))) {
				name := sixInputs.Variables[j].Name
				rows.Columns[name] = append(rows.Columns[name], value)
			}
			rows.HeldBack = append(rows.HeldBack, i%5 == 0)
		}
		tables = append(tables, rows)
	}
	return tables
}

// withAtypicalHospital returns four hospitals. The last has 8 % of the rows, and nearly all the variation of c, which alone decides there.
func withAtypicalHospital() []*table.Table {
	return sixInputTables([]int{400, 300, 220, 80}, func(hospital int, x []float64, _ *rand.Rand) float64 {
		if hospital == 4 {
			return 3 * x[2]
		}
		x[2] *= 0.02
		return x[0] - x[1]
	})
}

// absences says whether a hospital misses a round of training. The final tests count as the round after the last.
type absences func(hospital, round int) bool

func nobodyAway(int, int) bool { return false }

func fourthAway(from, to int) absences {
	return func(hospital, round int) bool { return hospital == 4 && from <= round && round <= to }
}

// present returns the hospitals in the next sum.
func (isAway absences) present(all Together, known Known, hospitals int) (present []int) {
	if voters := all.Voters(known); voters != nil {
		return voters
	}
	models, _ := all.Networks(known)
	for h := 1; h <= hospitals; h++ {
		if models == nil || !isAway(h, int(known["0/round"][0])) {
			present = append(present, h)
		}
	}
	return present
}

// trainWith trains a network to its end. It fails if a model is summed again after its gradient, for which a node would await the same set.
func trainWith(t *testing.T, arguments string, tables []*table.Table, isAway absences) (Together, Known) {
	t.Helper()
	c := Context{Dictionary: tables[0].Dictionary, Carry: true, Fullest: true, StopForAll: true}
	all := Together{question(t, "nnet("+arguments+")", c)}.Cached(tables...)

	known := Known{}
	trained := map[string]bool{}
	for all.Next(known) > 0 {
		name := all.SumName(known)
		if trained[name] {
			t.Fatalf("%s: a model is summed again after its gradient", arguments)
		}
		trained[name] = all.TrainingRound(known) > 0
		known, _ = sumOver(t, all, known, tables, isAway.present(all, known, len(tables))...)
	}

	if a := all.Answer(known)[0]; a.Model == nil || hasSearch(known) || optimiser.IsCarrying(known) {
		t.Fatalf("%s: want a model and no gradients. %s", arguments, a.Refused)
	}
	return all, known
}

func TestCarriedLBFGSAwaitsASmallAtypicalHospital(t *testing.T) {
	tables := withAtypicalHospital()
	for _, hidden := range []string{"", ", hidden = 4"} {
		lossAtFourth := func(isAway absences) float64 {
			all, known := trainWith(t, "ill ~ a + b + c"+hidden+carriedLBFGS, tables, isAway)
			if note := all.Answer(known)[0].Note; strings.Contains(note, "away for too long") {
				t.Errorf("%q: every hospital has returned, but: %s", hidden, note)
			}
			return all.EvaluatePooled(known, tables[3])[0].Metrics["loss"]
		}

		want := lossAtFourth(nobodyAway)
		for _, from := range []int{1, 3} {
			if got := lossAtFourth(fourthAway(from, from+39)); !(got <= want+0.05) {
				t.Errorf("%q: after 40 rounds away from round %d its loss is %.3f, want about %.3f", hidden, from, got, want)
			}
		}
	}
}

func TestCarriedLBFGSReachesThePooledRegressionAfterAnAbsence(t *testing.T) {
	for _, c := range []struct {
		formula string
		tables  []*table.Table
		isAway  absences
	}{
		{"died ~ age*sex + marker + twin + lactate", unequalHospitals(), fourthAway(3, 12)},
		// The search has long converged without the fourth hospital. Unless the return re-bases it, it counts as settled at once.
		{"ill ~ a + b + c", withAtypicalHospital(), fourthAway(3, 40)},
	} {
		all, known := trainWith(t, c.formula+`, test = 0, optimiser = "carried-lbfgs"`, c.tables, c.isAway)
		pooled := question(t, "glm("+c.formula+", binomial)", Context{Dictionary: c.tables[0].Dictionary})

		got := predictPooled(all.Answer(known)[0].Model, c.tables)
		want := predictPooled(ask(t, pooled, c.tables)[0].Model, c.tables)
		if gap := floats.Distance(got, want, math.Inf(1)); !(gap <= 1e-4) {
			t.Errorf("%s: a prediction is off by %v, want at most 1e-4", c.formula, gap)
		}
	}
}

func TestATrainingThatEndsUninformedNamesTheHospital(t *testing.T) {
	for _, hidden := range []string{"", ", hidden = 4"} {
		all, known := trainWith(t, "ill ~ a + b + c"+hidden+carriedLBFGS, withAtypicalHospital(), fourthAway(1, math.MaxInt))
		r, _ := all.Trainings(known)[0].Report()
		r.Hospitals = []string{"ash", "birch", "cedar", "oak"}
		r.NameUnlearned(r.Hospitals)

		text := r.Text()
		if !strings.Contains(text, "learned enough from Oak.") || strings.Contains(text, "settled") || r.Round() < 90 || r.Round() > 150 {
			t.Errorf("%q: want it to end after about 90 rounds, and to name Oak:\n%s", hidden, text)
		}
		if note, want := all.Answer(known)[0].Note, "away for too long"; !strings.Contains(note, want) {
			t.Errorf("%q: got %q, want it to contain %q", hidden, note, want)
		}
	}
}

func TestNoTrainingAwaitsAMemberWithoutPatients(t *testing.T) {
	tables := withAtypicalHospital()
	tables[3] = tables[3].Select(func(int) bool { return false })

	all, known := trainWith(t, "ill ~ a + b"+carriedLBFGS, tables, fourthAway(1, math.MaxInt))
	if r, _ := all.Trainings(known)[0].Report(); r.Round() > 30 || r.UnlearnedNumbers != nil {
		t.Errorf("it takes %d rounds and lacks %v, want at most 30 and nobody", r.Round(), r.UnlearnedNumbers)
	}
}

// The loss of a collinear regression first falls by much, and then slowly along a narrow valley.
func TestBriefOutagesDoNotEndACollinearRegressionEarly(t *testing.T) {
	tables := sixInputTables([]int{150, 150, 150, 150}, func(_ int, x []float64, r *rand.Rand) float64 {
		for j := 1; j < len(x); j++ {
			x[j] = x[0] + x[j]/float64(2*j*j)
		}
		return 5*x[0] + 10*(x[3]-x[2]) + 20*(x[5]-x[4]) + 0.1*r.NormFloat64()
	})
	loss := func(options string, isAway absences) float64 {
		all, known := trainWith(t, `y ~ a + b + c + d + e + f, optimiser = "carried-lbfgs"`+options, tables, isAway)
		var squares float64
		for _, rows := range tables {
			squares += math.Pow(floats.Distance(all.Answer(known)[0].Model.Predict(rows), rows.Columns["y"], 2), 2)
		}
		return squares / 600
	}

	want := loss("", nobodyAway)
	inTurns := func(hospital, round int) bool { return round > 1 && round/2%4 == hospital-1 }
	for _, options := range []string{"", ", test = 0"} {
		if got := loss(options, inTurns); !(got <= 1.5*want) {
			t.Errorf("%q: the mean squared error is %.4f, want about %.4f", options, got, want)
		}
	}
}

// The straight line explains 90 % of the variance, and beside that gain all later steps are small. A network that stops for this reason
// has an error of up to 3, and one that goes on about 0.75.
func TestANetworkDoesNotSettleAtTheStraightLine(t *testing.T) {
	tables := sixInputTables([]int{300, 300, 300, 300}, func(_ int, x []float64, r *rand.Rand) float64 {
		return 10*x[0] + 3*x[1]*x[2] + 0.5*r.NormFloat64()
	})
	for seed := 1; seed <= 8 && (seed <= 2 || !long.Short(t)); seed++ {
		all, known := trainWith(t, fmt.Sprintf("y ~ a + b + c + d + e + f, hidden = 8, seed = %d", seed)+carriedLBFGS, tables, nobodyAway)
		mse := all.Answer(known)[0].Glance["mse"]
		if !(mse <= 1.25) {
			t.Errorf("seed %d: the mean squared error is %.2f, want at most 1.25", seed, mse)
		}
	}
}

// Three of four hospitals prefer a model that has not learned from the fourth.
func TestAnInformedModelReplacesTheBestWithoutAVote(t *testing.T) {
	tables := sixInputTables([]int{150, 150, 150, 450}, func(hospital int, x []float64, _ *rand.Rand) float64 {
		if hospital == 4 {
			return -3 * x[0]
		}
		return 3 * x[0]
	})
	c := Context{Dictionary: sixInputs, Carry: true}
	all := Together{question(t, "nnet(ill ~ a, hidden = 2"+carriedLBFGS+")", c)}

	known := Known{}
	trainUpTo := func(round int) Training {
		for all.TrainingRound(known) != round {
			known, _ = sumOver(t, all, known, tables, fourthAway(1, 10).present(all, known, 4)...)
		}
		return all.Trainings(known)[0]
	}

	before := trainUpTo(12)
	if after := trainUpTo(13); before.BestRound > 10 || after.BestRound != 11 || after.progress.Votes != before.progress.Votes {
		t.Errorf("the best round goes from %d to %d with %d votes, want to 11 with none", before.BestRound, after.BestRound, after.progress.Votes-before.progress.Votes)
	}
}

// All four hospitals test the first third of the training. Then two take turns, so that neither gradient fades.
func TestAnUndertrainedModelDoesNotOverruleAnInformedOne(t *testing.T) {
	tables := sixInputTables([]int{150, 150, 150, 150}, func(_ int, x []float64, r *rand.Rand) float64 {
		return x[0] + 3*x[1]*x[2] + 0.5*r.NormFloat64()
	})
	inTurns := func(hospital, round int) bool { return round > 10 && hospital == 3+round%2 }
	all, known := trainWith(t, "y ~ a + b + c, hidden = 4, rounds = 30"+carriedLBFGS, tables, inTurns)

	if r, _ := all.Trainings(known)[0].Report(); r.Chosen < 20 || r.Other == nil || r.Other.Round > 9 || r.Other.TestedBy != 4 {
		t.Errorf("round %d is the result and the other is %+v, want a late one beside one that all have tested", r.Chosen, r.Other)
	}
}

func TestARegressionKeepsTheBestModelThatAllHaveTested(t *testing.T) {
	tables := withAtypicalHospital()
	for _, options := range []string{carriedLBFGS, ", decay = 1, redraw = TRUE, fullest = TRUE, rounds = 40"} {
		all, known := trainWith(t, "ill ~ a + b + c"+options, tables, nobodyAway)
		if other := all.Trainings(known)[0].Other; other != nil {
			t.Errorf("%s: another model is kept with nobody away", options)
		}

		all, known = trainWith(t, "ill ~ a + b + c"+options, tables, fourthAway(9, math.MaxInt))
		training := all.Trainings(known)[0]
		best := slices.MinFunc(training.Curve[:8], func(a, b curve.Point) int { return int(math.Copysign(1, a.Metrics["loss"]-b.Metrics["loss"])) })
		kept := all.EvaluateKept(known, tables[3])[0]
		last := len(training.Curve) - 1
		if training.Other == nil || training.BestRound != last || len(kept) != 2 || kept[0].Round != last || kept[1].Round != best.Round {
			t.Errorf("%s: the models are %+v, want those of the rounds %d and %d", options, kept, last, best.Round)
		}
		if training.progress.Votes > 0 {
			t.Errorf("%s: a regression has held a vote", options)
		}
	}
}

// untilFirstGradient returns the state before the first round of training, and the number of sums that have led to it.
func untilFirstGradient(t *testing.T, arguments string, tables []*table.Table) (all Together, known Known, sums int) {
	t.Helper()
	all = Together{unlimited(t, "nnet("+arguments+")", Context{Dictionary: tables[0].Dictionary, Carry: true})}
	for known = (Known{}); all.TrainingRound(known) == 0; sums++ {
		if all.Next(known) == 0 {
			t.Fatalf("%s ends before its training: %s", arguments, all.Answer(known)[0].Refused)
		}
		if models, spare := all.Networks(known); models != nil || spare > 0 {
			t.Fatalf("%s: %d hospitals may miss sum %d", arguments, spare, sums+1)
		}
		known, _ = sumOver(t, all, known, tables, 1, 2, 3, 4)
	}
	return all, known, sums
}

func TestCarriedLBFGSStandardisesInOneSum(t *testing.T) {
	tables := withAtypicalHospital()
	for _, rows := range tables {
		for i := range rows.Rows {
			rows.Columns["d"][i] *= 1e-5
			rows.Columns["e"][i] = 1
			if i%7 == 0 {
				rows.Columns["b"][i] = math.NaN()
			}
		}
	}

	for arguments, saved := range map[string]int{
		`ill ~ a + b, missing = "typical", simplify = TRUE, hidden = 2`: 1,
		`y ~ a + b, missing = "typical"`:                                1,
		"ill ~ a*b":                                                     1,
		"ill ~ a + d":                                                   0, // whose range is too wide
		"ill ~ a + e":                                                   0, // which is constant
	} {
		_, want, before := untilFirstGradient(t, arguments, tables)
		all, got, after := untilFirstGradient(t, arguments+carriedLBFGS, tables)
		if models, spare := all.Networks(got); before-after != saved || models == nil || spare != 1 {
			t.Errorf("%s: %d sums instead of %d, and %d may miss the first gradient; want %d fewer, and 1", arguments, after, before, spare, saved)
		}
		for _, key := range []string{"0/mean", "0/sd", "0/typical", "0/classes"} {
			if !floats.EqualApprox(got[key], want[key], 1e-9) {
				t.Errorf("%s: %s is %v, want %v", arguments, key, got[key], want[key])
			}
		}
	}
}

// The guard against differencing recognises only equal bits, so methods that round differently must not take nearly the same steps.
func TestEachMethodStartsFromItsOwnWeights(t *testing.T) {
	tables := withAtypicalHospital()
	for _, hidden := range []string{"", ", hidden = 2"} {
		var starts [][]float64
		for _, options := range []string{"", ", redraw = TRUE", carriedLBFGS} {
			_, known, _ := untilFirstGradient(t, "ill ~ a + b + c"+hidden+options, tables)
			for _, other := range starts {
				if distance := floats.Distance(known["0/weights"], other, 2); !(distance > 0.2) {
					t.Errorf("%q: it starts within %v of another method", hidden+options, distance)
				}
			}
			starts = append(starts, known["0/weights"])
		}
	}
}

// Approvers are told that this attack works. While a hospital is away the weights idle, so the sum at its return is nearly its gradient.
func TestAReturnRevealsTheAbsentHospitalsGradient(t *testing.T) {
	tables := withAtypicalHospital()
	all, known, _ := untilFirstGradient(t, "ill ~ a + b + c"+carriedLBFGS, tables)
	for all.TrainingRound(known) < 40 {
		known, _ = sumOver(t, all, known, tables, 1, 2, 3)
	}

	secret := all.Add(optimiser.CarryAt(known, 4), tables[3])[2:6]
	before := known["0/carried total"][:4]
	known, _ = sumOver(t, all, known, tables, 1, 2, 3, 4)
	guess := num.Subtract(known["0/carried total"][:4], before)
	if miss := floats.Distance(guess, secret, 2) / floats.Norm(secret, 2); !(miss <= 0.01) {
		t.Errorf("the guess is off by %.2g of the gradient, want at most 0.01", miss)
	}
}

func TestCarriedLBFGSNeverReturnsToAModel(t *testing.T) {
	tables := unlikeHospitals()

	// In a long absence the search idles at the others' optimum, where its own steps would become too short to change a weight.
	for _, formula := range []string{"died ~ age", "bmi ~ age", "pain ~ age"} {
		trainWith(t, formula+carriedLBFGS, tables, fourthAway(1, 60))
	}

	for seed := range long.Seeds(t, 2, 30) {
		random := rand.New(rand.NewPCG(seed, 1))
		from := 1 + random.IntN(20)
		isAway := fourthAway(from, from+random.IntN(30))

		for _, arguments := range []string{
			"died ~ age", "died ~ age, test = 0", "bmi ~ age", "pain ~ age", "Surv(days, died) ~ age", "died ~ age + sex, hidden = 2",
		} {
			trainWith(t, arguments+carriedLBFGS, tables, isAway)
		}
	}
}

func TestCarriedLBFGSHasTheSameBits(t *testing.T) {
	tables := unlikeHospitals()
	read := func() (all Together) {
		for _, arguments := range []string{`died ~ age + bmi, hidden = 3, rounds = 30, missing = "typical", simplify = TRUE`, "bmi ~ age*hba1c"} {
			all = append(all, question(t, "nnet("+arguments+carriedLBFGS+")", Context{Dictionary: ward, Carry: true}))
		}
		return all
	}

	for _, restarts := range []bool{false, true} {
		all := read()
		digest := sha256.New()
		for known := (Known{}); all.Next(known) > 0; {
			known = takeRounded(t, all, known, tables, fourthAway(4, 12).present(all, known, 4))
			saved, err := known.MarshalBinary()
			require.NoError(t, err)
			digest.Write(saved)

			if restarts {
				all = read()
				require.NoError(t, known.UnmarshalBinary(saved))
			}
		}

		if got, want := fmt.Sprintf("%.8x", digest.Sum(nil)), "88970ecf5e088581"; got != want {
			t.Errorf("restarts %v: the states have the hash %s, want %s", restarts, got, want)
		}
	}
}

func TestRedrawAndFullestAreRefusedWhereTheyDoNothing(t *testing.T) {
	for call, want := range map[string]string{
		"nnet(died ~ age, redraw = FALSE" + carriedLBFGS + ")": "implies redraw = TRUE",
		"nnet(died ~ age, rate = 1" + carriedLBFGS + ")":       `"carried-lbfgs" needs exact gradients`,
		"nnet(died ~ age, fullest = TRUE)":                     "fullest cannot be combined with reveal or [privacy]",
	} {
		_, err := Ask(call, Context{Dictionary: ward, Private: strings.Contains(call, "fullest")})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", call, err, want)
		}
	}
}
