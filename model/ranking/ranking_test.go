package ranking

import (
	"cmp"
	"math"
	"math/rand/v2"
	"testing"

	"consilium/internal/test/long"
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
	slope := random.Float64() * 1.5
	base := -2.5 + 2.5*random.Float64()
	for range 3 + random.IntN(4) {
		shift := random.NormFloat64() * 0.4
		moved := random.NormFloat64() * 0.4
		var own []Patient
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
		hospitals = append(hospitals, own)
		all = append(all, own...)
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
		var won, pairs float64
		for _, b := range all {
			if b.Outcome != a.Outcome {
				won = won + 0.5 + float64(cmp.Compare(a.Score, b.Score))*(a.Outcome-0.5)
				pairs++
			}
		}
		n[int(a.Outcome)]++
		squares[int(a.Outcome)] += math.Pow(won/pairs-auc, 2)
	}
	return math.Sqrt(squares[0]/(n[0]*(n[0]-1)) + squares[1]/(n[1]*(n[1]-1)))
}

// withReferralCentre returns screening sites and one hospital of far higher risks, with scores that are the true log-odds.
func withReferralCentre(random *rand.Rand, centre float64) (hospitals [][]Patient, all []Patient, s Scale) {
	for _, mean := range []float64{-3.5, -3.5, -3.5, centre} {
		var own []Patient
		for range 400 {
			p := Patient{Score: mean + 0.5*random.NormFloat64()}
			if p.Probability = 1 / (1 + math.Exp(-p.Score)); random.Float64() < p.Probability {
				p.Outcome = 1
			}
			own = append(own, p)
		}
		hospitals = append(hospitals, own)
		all = append(all, own...)
	}
	return hospitals, all, Scale{Middle: (centre - 3*3.5) / 4, Spread: math.Hypot(0.5, (centre+3.5)*math.Sqrt(3)/4)}
}

func TestAUCIsWithinItsBounds(t *testing.T) {
	long.SkipIfShort(t)

	random := rand.New(rand.NewPCG(1, 2))
	var models, bias, worst float64
	for i := range 80 {
		hospitals, all, s := invented(random, i%3 == 0)
		if i%4 == 1 {
			hospitals, all, s = withReferralCentre(random, -2.5+3*random.Float64())
		}
		lots := joint(hospitals, s)
		got, ok := AUCOf(lots)
		if !ok {
			continue
		}

		want := exact(all)
		off := got.Estimate - want
		if !(want >= got.Low && want <= got.High) || !(math.Abs(off) <= 0.015) || got.IsAccurate() && !(math.Abs(off) <= 0.01) {
			t.Errorf("model %d: %+v, and %v of all pairs", i, got, want)
		}
		if se := deLong(all, want); !got.Widened && !(math.Abs(got.ConfHigh-got.ConfLow-3.92*se) <= 0.01+0.15*3.92*se) {
			t.Errorf("model %d: %+v, and DeLong's interval is %.3f wide", i, got, 3.92*se)
		}
		models++
		bias += off
		worst = max(worst, math.Abs(off))

		for _, g := range Groups(lots) {
			if !(g.Events >= 10) || !(g.Patients-g.Events >= 10) {
				t.Errorf("model %d: a group of %v patients, %v with the event", i, g.Patients, g.Events)
			}
		}
	}

	t.Logf("%v models are off by %.4f on average, and by at most %.4f", models, bias/models, worst)
	if models < 50 || math.Abs(bias/models) > 0.002 {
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
	if want := exact(own); !got.IsAccurate() || !(math.Abs(got.Estimate-want) <= 0.005) {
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
				if !(g.Events >= 10) || !(g.Patients-g.Events >= 10) {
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
		hospitals := make([][]Patient, 4)
		var all []Patient
		for i := range 480 {
			outcome := float64(i % 3 / 2)
			p := Patient{Score: gap*outcome + random.NormFloat64(), Outcome: outcome}
			hospitals[i%4] = append(hospitals[i%4], p)
			all = append(all, p)
		}

		got, _ := AUCOf(joint(hospitals, Scale{Middle: gap / 3, Spread: math.Sqrt(1 + gap*gap*2/9)}))
		if want := exact(all); !(math.Abs(got.Estimate-want) <= 0.015) ||
			math.Abs(gap) >= 8 && (got.Estimate != want || !(got.High-got.Low <= 0.025)) {
			t.Errorf("at a gap of %v the AUC is %.3f, and its estimate %+v", gap, want, got)
		}
	}
}

// TestBoundsHoldForAnyScores tries the scores that come nearest to the bounds: a few values, with the outcomes just beside each other.
// The sums are rounded as a secure sum of 16 fractional bits would round them.
func TestBoundsHoldForAnyScores(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 6))
	nearest := 1.
	for i := range 3000 {
		var all []Patient
		shift := []float64{0, 1e-3, -1e-3, 0.3, -2, 6}[i%6]
		for range 1 + random.IntN(4) {
			score := random.NormFloat64() * []float64{0.05, 1, 5}[random.IntN(3)]
			for outcome := range 2 {
				for range 10 + random.IntN(20) {
					all = append(all, Patient{Score: score + shift*float64(outcome), Outcome: float64(outcome)})
				}
			}
		}

		lot := counts(all, Scale{Spread: 1}, 0, 1)
		for k, x := range lot {
			lot[k] = math.Round(x*(1<<16)) / (1 << 16)
		}
		least, most := boundsWithin(lot)
		want := exact(all)
		if !(want >= least && want <= most) {
			t.Errorf("scores %d: %.4f is outside %.4f to %.4f", i, want, least, most)
		}
		if least > 0.1 && least < 0.49 {
			nearest = min(nearest, want-least)
		}
	}
	if !(nearest <= 0.02) {
		t.Errorf("no scores come within %.3f of a lower bound", nearest)
	}
}

// TestConfidenceIntervalCoversTheAUC draws many federations with one referral centre. The further its risks are from the others', the
// fewer groups the rules leave. Both limits have two decimals, so the AUC of the population is compared to that precision.
func TestConfidenceIntervalCoversTheAUC(t *testing.T) {
	long.SkipIfShort(t)

	const draws = 300
	for _, centre := range []float64{-2.5, -1, 0.5, 3} {
		random := rand.New(rand.NewPCG(7, 8))
		want := populationAUC(centre)
		var covered, worst, width float64
		for i := range draws {
			hospitals, all, s := withReferralCentre(random, centre)
			got, ok := AUCOf(joint(hospitals, s))
			if !ok {
				t.Fatalf("centre at %v: no AUC", centre)
			}
			if got.ConfLow-0.005 <= want && want <= got.ConfHigh+0.005 {
				covered++
			}
			width += (got.ConfHigh - got.ConfLow) / draws
			if i < 20 {
				pooled := exact(all)
				worst = max(worst, math.Abs(got.Estimate-pooled))
				if !(pooled >= got.Low && pooled <= got.High) {
					t.Errorf("centre at %v: %+v, and %v of all pairs", centre, got, pooled)
				}
			}
		}

		t.Logf("centre at %v: AUC %.3f, covered in %.1f %%, at most %.3f off, %.2f wide", centre, want, 100*covered/draws, worst, width)
		if covered < 0.95*draws || worst > 0.02 {
			t.Fail()
		}
	}
}

// populationAUC integrates over the scores of withReferralCentre.
func populationAUC(centre float64) float64 {
	var events, others, concordant float64
	for score := -8.; score < 8; score += 0.001 {
		density := 3*math.Exp(-2*(score+3.5)*(score+3.5)) + math.Exp(-2*(score-centre)*(score-centre))
		with := density / (1 + math.Exp(-score))
		concordant += with * (others + (density-with)/2)
		events += with
		others = others + density - with
	}
	return concordant / (events * others)
}

// withMarker returns three hospitals whose score is a log-normal marker. Its logarithm is higher by gap standard deviations in the
// 15 % with the event, so the AUC of the population is Φ(gap/√2).
func withMarker(random *rand.Rand, patients int, gap, skew float64) (hospitals [][]Patient, s Scale) {
	hospitals = make([][]Patient, 3)
	var squares float64
	for i := range patients {
		var p Patient
		if random.Float64() < 0.15 {
			p.Outcome = 1
		}
		p.Score = math.Exp(skew * (gap*p.Outcome + random.NormFloat64()))

		at := min(i%5, 2)
		hospitals[at] = append(hospitals[at], p)
		s.Middle += p.Score / float64(patients)
		squares += p.Score * p.Score / float64(patients)
	}
	s.Spread = math.Sqrt(squares - s.Middle*s.Middle)
	return hospitals, s
}

// A strong or skewed marker leaves few groups, and so an error of the estimate that more patients do not reduce.
func TestConfidenceIntervalCoversTheAUCOfSkewedScores(t *testing.T) {
	long.SkipIfShort(t)

	draws := 20
	if long.Run() {
		draws = 400
	}

	for _, patients := range []int{400, 1500, 6000} {
		for _, skew := range []float64{0.05, 0.6, 1.5} {
			for _, gap := range []float64{0.5, 1.5, 2.7, 4} {
				random := rand.New(rand.NewPCG(9, 10))
				want := math.Erfc(-gap/2) / 2
				covered := 0
				width := 0.
				for range draws {
					got, _ := AUCOf(joint(withMarker(random, patients, gap, skew)))
					if got.ConfLow-0.005 <= want && want <= got.ConfHigh+0.005 {
						covered++
					}
					width += (got.ConfHigh - got.ConfLow) / float64(draws)
				}

				t.Logf("%d patients, skew %v: AUC %.3f, covered in %d of %d, %.2f wide", patients, skew, want, covered, draws, width)
				isSmooth := skew < 0.1 && gap < 2 // then the bounds are up to 0.6 wide, and the interval must not follow them
				if float64(covered) < 0.9*float64(draws) || isSmooth && width > 0.2 {
					t.Fail()
				}
			}
		}
	}
}

func TestDependentScoresHaveNoConfidenceInterval(t *testing.T) {
	lots := joint(withMarker(rand.New(rand.NewPCG(1, 2)), 900, 1, 0.05))
	want, _ := AUCOf(lots)
	want.ConfLow = 0
	want.ConfHigh = 0
	want.Widened = false
	want.Dependent = true

	MarkDependent(lots)
	if got, _ := AUCOf(lots); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
}
