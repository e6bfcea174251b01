package curve

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// drawnHospital has test examples whose true log-odds are the intercept plus the effect times a normal input.
type drawnHospital struct{ scores, labels []float64 }

func drawHospital(random *rand.Rand, patients, visits int, intercept, effect float64) (h drawnHospital) {
	for range patients {
		logOdds := intercept + effect*random.NormFloat64()
		label := 0.0
		if random.Float64() < 1/(1+math.Exp(-logOdds)) {
			label = 1
		}
		h.scores = append(h.scores, slices.Repeat([]float64{logOdds}, visits)...)
		h.labels = append(h.labels, slices.Repeat([]float64{label}, visits)...)
	}
	return h
}

// remarksOn judges a finished training of hospitals A, B and so on, whose patients have so many visits each.
func remarksOn(hospitals []drawnHospital, visits int) []Remark {
	r := Report{End: Finished}
	var all drawnHospital
	for i, h := range hospitals {
		point := Point{AUC: MeasureAUC("auc", h.scores, h.labels, len(h.scores)/visits)}
		r.Own = append(r.Own, Own{Hospital: string(rune('A' + i)), Points: []Point{point}})
		all = drawnHospital{append(all.scores, h.scores...), append(all.labels, h.labels...)}
	}

	r.AUC = []AUC{{Metric: "auc", Estimate: math.Round(100*MeasureAUC("auc", all.scores, all.labels, 0)[0].Estimate) / 100}}
	r.JudgeOwn()
	return r.Remarks
}

func TestHospitalsThatAreAlikeRarelyGetARemark(t *testing.T) {
	const federations, sizes = 50, 4 // 200 hospitals
	random := rand.New(rand.NewPCG(1, 2))
	for _, c := range []struct {
		intercept, effect float64
		visits            int
	}{{-1, 0, 1}, {-1, 0.4, 1}, {-1, 0.8, 1}, {-1, 1.5, 1}, {-3, 0.8, 1}, {-3, 1.5, 1}, {-1, 0.8, 4}} {
		remarks := 0
		for range federations {
			var hospitals []drawnHospital
			for _, patients := range [sizes]int{40, 80, 160, 400} {
				hospitals = append(hospitals, drawHospital(random, patients, c.visits, c.intercept, c.effect))
			}
			remarks += len(remarksOn(hospitals, c.visits))
		}

		t.Logf("%+v: %d remarks at %d hospitals", c, remarks, federations*sizes)
		if rate := float64(remarks) / (federations * sizes); !(rate < 0.02) {
			t.Errorf("%+v: %.1f %% of the hospitals get a remark, want less than 2 %%", c, 100*rate)
		}
	}
}

func TestAHospitalLearnsThatTheModelFailsThere(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	draw := func(intercept, effect float64) drawnHospital { return drawHospital(random, 300, 1, intercept, effect) }

	swapped := draw(-1, 1.5)
	for i, label := range swapped.labels {
		swapped.labels[i] = 1 - label
	}
	remarks := remarksOn([]drawnHospital{draw(-1, 1.5), swapped, draw(-1, 1.5), draw(-1, 0.8)}, 1)
	if len(remarks) != 1 || remarks[0].Hospital != "B" || !strings.Contains(remarks[0].Text, "the other way round") {
		t.Errorf("with swapped labels at B: %v", remarks)
	}

	remarks = remarksOn([]drawnHospital{draw(-2, 0.01), draw(0.6, 0.01), draw(-1.8, 0.01)}, 1)
	if len(remarks) != 3 || !strings.Contains(remarks[0].Text, "only recognise the hospitals") {
		t.Errorf("with a model that knows only the hospital: %v", remarks)
	}
}

// scikit-learn's roc_auc_score counts a tie as half a pair, too.
func TestAnOwnAUCCountsTiesHalf(t *testing.T) {
	got := MeasureAUC("auc", []float64{1, 2, 2, 3}, []float64{0, 0, 1, 1}, 2)
	if want := []OwnAUC{{"auc", 0.875, 1, 1}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
