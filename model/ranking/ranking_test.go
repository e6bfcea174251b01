package ranking

import (
	"cmp"
	"math"
	"math/rand/v2"
	"testing"
)

// exact is the share of all pairs in which the patient with the event has the higher score.
func exact(all []Patient) float64 {
	var won, pairs float64
	for _, a := range all {
		for _, b := range all {
			if a.Outcome == 1 && b.Outcome == 0 {
				pairs++
				if a.Score > b.Score {
					won++
				} else if a.Score == b.Score {
					won += 0.5
				}
			}
		}
	}
	return won / pairs
}

// invented are hospitals that differ in how often the event comes and in their patients. Scores are any number, or one of a few.
func invented(random *rand.Rand, few bool) (hospitals [][]Patient, all []Patient, s Scale) {
	slope, base := random.Float64()*1.5, -2.5+2.5*random.Float64()
	for range 3 + random.IntN(4) {
		shift, moved, own := random.NormFloat64()*0.4, random.NormFloat64()*0.4, []Patient(nil)
		for range 40 + random.IntN(360) {
			x := random.NormFloat64() + moved
			if few {
				x = math.Round(x)
			}
			p := Patient{Score: slope * x}
			p.Probability = 1 / (1 + math.Exp(-base-p.Score))
			if random.Float64() < 1/(1+math.Exp(-base-shift-p.Score)) {
				p.Outcome = 1
			}
			own = append(own, p)
		}
		hospitals, all = append(hospitals, own), append(all, own...)
	}
	var squares float64
	for _, p := range all {
		s.Middle += p.Score / float64(len(all))
	}
	for _, p := range all {
		squares += (p.Score - s.Middle) * (p.Score - s.Middle) / float64(len(all))
	}
	s.Spread = math.Sqrt(squares)
	return hospitals, all, s
}

// joint is the sum of what hospitals add; nil where there are too few patients.
func joint(hospitals [][]Patient, s Scale) []float64 {
	sizes := make([]float64, SizesLength)
	for _, own := range hospitals {
		for i, x := range Sizes(own, s) {
			sizes[i] += x
		}
	}
	lots := Lots(sizes)
	sum := make([]float64, LotLength*len(lots))
	for _, own := range hospitals {
		for i, x := range Counts(own, s, lots) {
			sum[i] += x
		}
	}
	return sum
}

// deLong returns the standard error of the AUC from all pairs.
func deLong(all []Patient, auc float64) float64 {
	var n, squares [2]float64
	for _, a := range all {
		won, pairs := 0., 0.
		for _, b := range all {
			if b.Outcome != a.Outcome {
				won, pairs = won+0.5+float64(cmp.Compare(a.Score, b.Score))*(a.Outcome-0.5), pairs+1
			}
		}
		n[int(a.Outcome)]++
		squares[int(a.Outcome)] += math.Pow(won/pairs-auc, 2)
	}
	return math.Sqrt(squares[0]/(n[0]*(n[0]-1)) + squares[1]/(n[1]*(n[1]-1)))
}

// withReferralCentre returns screening sites and one hospital of far higher risks, with scores that are the true log-odds.
func withReferralCentre(random *rand.Rand) (hospitals [][]Patient, all []Patient, s Scale) {
	centre := -2.5 + 3*random.Float64()
	for _, mean := range []float64{-3.5, -3.5, -3.5, centre} {
		var own []Patient
		for range 400 {
			p := Patient{Score: mean + 0.5*random.NormFloat64()}
			if p.Probability = 1 / (1 + math.Exp(-p.Score)); random.Float64() < p.Probability {
				p.Outcome = 1
			}
			own = append(own, p)
		}
		hospitals, all = append(hospitals, own), append(all, own...)
	}
	return hospitals, all, Scale{Middle: (centre - 3*3.5) / 4, Spread: math.Hypot(0.5, (centre+3.5)*math.Sqrt(3)/4)}
}

func TestAUCIsWithinItsBounds(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var models, bias, worst float64
	for i := range 80 {
		hospitals, all, s := invented(random, i%3 == 0)
		if i%4 == 1 {
			hospitals, all, s = withReferralCentre(random)
		}
		lots := joint(hospitals, s)
		got, ok := AUCOf(lots)
		if !ok {
			continue
		}

		want := exact(all)
		off := got.Estimate - want
		if want < got.Low || want > got.High || math.Abs(off) > 0.015 || got.IsAccurate() && math.Abs(off) > 0.01 {
			t.Errorf("model %d: %+v, and %v of all pairs", i, got, want)
		}
		if se := deLong(all, want); math.Abs(got.ConfHigh-got.ConfLow-3.92*se) > 0.01+0.15*3.92*se {
			t.Errorf("model %d: %+v, and DeLong's interval is %.3f wide", i, got, 3.92*se)
		}
		models, bias, worst = models+1, bias+off, max(worst, math.Abs(off))

		for _, g := range Groups(lots) {
			if g.Events < 10 || g.Patients-g.Events < 10 {
				t.Errorf("model %d: a group of %v patients, %v with the event", i, g.Patients, g.Events)
			}
		}
	}

	if t.Logf("%v models are off by %.4f on average, and by at most %.4f", models, bias/models, worst); models < 50 || math.Abs(bias/models) > 0.002 {
		t.Fail()
	}
}

// With one binary predictor every pair within a group is tied, so the counts give the AUC itself.
func TestAUCOfTiedScoresNeedsNoBounds(t *testing.T) {
	var own []Patient
	for i := range 200 {
		score := float64(i % 2)
		own = append(own, Patient{Score: score, Outcome: float64(max(0, cmp.Compare(40+70*score, float64(i))))})
	}

	got, _ := AUCOf(joint([][]Patient{own, own, own}, Scale{Middle: 0.5, Spread: 0.5}))
	if want := exact(own); !got.IsAccurate() || math.Abs(got.Estimate-want) > 0.005 {
		t.Errorf("%+v, and %v of all pairs", got, want)
	}
}

// Whatever hospital subtracts its own patients, enough of both kinds are left in each group.
func TestGroupsAreLargeWithoutAnyHospital(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for range 100 {
		hospitals, _, s := invented(random, false)
		lots := joint(hospitals, s)
		sizes := make([]float64, SizesLength)
		for _, own := range hospitals {
			for i, x := range Sizes(own, s) {
				sizes[i] += x
			}
		}
		for _, own := range hospitals {
			for i, x := range Counts(own, s, Lots(sizes)) {
				lots[i] -= x
			}
			for _, g := range Groups(lots) {
				if g.Events < 10 || g.Patients-g.Events < 10 {
					t.Fatalf("%v patients are left, %v with the event", g.Patients, g.Events)
				}
			}
			for i, x := range Counts(own, s, Lots(sizes)) {
				lots[i] += x
			}
		}
	}
}

func TestTooFewPatients(t *testing.T) {
	few := [][]Patient{{{1, 1, 0.5}, {2, 0, 0.5}}, {{1, 0, 0.5}}, {{3, 1, 0.5}}}
	if lots := joint(few, Scale{Middle: 1, Spread: 1}); len(lots) > 0 || !math.IsNaN(Area(lots)) {
		t.Errorf("%v", lots)
	}
	same := make([]Patient, 100)
	for i := range same {
		same[i].Outcome = float64(i % 2)
	}
	if lots := joint([][]Patient{same, same, same, same}, Scale{}); len(lots) != LotLength || Area(lots) != 0.5 { // all in one group
		t.Errorf("%v", lots)
	}
}

func TestAUCOfWellSeparatedScores(t *testing.T) {
	for _, gap := range []float64{-8, 3, 4, 5, 6, 8, 20} { // between the outcomes' mean scores, in standard deviations
		random := rand.New(rand.NewPCG(1, 1))
		hospitals, all := make([][]Patient, 4), []Patient(nil)
		for i := range 480 {
			outcome := float64(i % 3 / 2)
			p := Patient{Score: gap*outcome + random.NormFloat64(), Outcome: outcome}
			hospitals[i%4], all = append(hospitals[i%4], p), append(all, p)
		}

		got, _ := AUCOf(joint(hospitals, Scale{Middle: gap / 3, Spread: math.Sqrt(1 + gap*gap*2/9)}))
		if want := exact(all); math.Abs(got.Estimate-want) > 0.015 {
			t.Errorf("at a gap of %v the AUC is %.3f, and its estimate %+v", gap, want, got)
		}
	}
}
