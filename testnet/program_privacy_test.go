package testnet

import (
	"encoding/binary"
	"math"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/privacy"
	"consilium/node/study/defaults"
	"consilium/node/trainer"
)

// privateProgram gives every patient the gradient (1, 0, 0, …), and steps by its mean.
func privateProgram(t *testing.T, values int) TrainOptions {
	t.Helper()
	o := programAt("", map[string]any{"clips": true, "values": values})
	o.Cohort, o.Task, o.Seed = nil, "synthetic", 1

	o.Epsilon = 3
	o.Rounds = 4
	o.Program.Optimiser = trainer.Average
	o.Program.Rate = 1
	o.Program.Sampling = 0.5
	return o
}

// shareOfVariance returns the variance of one hospital's noise, as a share of what a round is charged for. The clipped gradient leaves
// √values of the sensitivity, and 1/1024 of the rest, to rounding. In a large model that is several standard errors of the estimate.
func shareOfVariance(p *TrainPrivacy, surplus, values int) float64 {
	noises := float64(p.Noises + surplus)
	sensitivity := privacy.Width * math.Sqrt(noises) / p.Multiplier
	ratio := sensitivity / (sensitivity - math.Sqrt(float64(values))) / (1 - 1.0/1024)
	return ratio * ratio / noises
}

// The weights without a gradient end as the sum of all noise, divided by the expected size of a batch.
func TestAPrivateProgramSurvivesADropoutUnderEveryScheme(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	for scheme, values := range map[string]int{"shamir": 4000, "masked": 4000, "paillier": 60, "auto": defaults.LargeModel} {
		if scheme == "paillier" && !long.Run() {
			continue
		}
		t.Run(scheme, func(t *testing.T) {
			t.Parallel()
			o := privateProgram(t, values)
			o.Scheme = scheme
			o.Faults = []string{"kill:3@2:open+3"} // round 3 ends unopened, and round 4 repeats it without that hospital
			r, err := o.reader().trainProgram(t.Context(), quietOptions(), false)
			require.NoError(t, err)

			// A round after one with a sum sizes its noise for that sum's set, and any other for the floor of three.
			sums := 0
			updates := 0
			wantVariance := 0.0
			minimum := 3
			for _, round := range r.Rounds {
				n := len(round.Included)
				if n > 0 {
					if sums++; sums > 1 && sums <= 1+o.Rounds { // the first counts, and the last evaluates
						updates += n
						wantVariance += float64(n) * shareOfVariance(r.Privacy, minimum-3, values)
					}
				}
				minimum = max(n, 3)
			}
			if updates == 4*o.Rounds || len(r.Rounds[len(r.Rounds)-1].Included) != 4 {
				t.Errorf("no hospital has left and come back: %+v", r.Rounds)
			}

			// Without slices, or under shamir, each of four hospitals would send three vectors of 64-bit words.
			vectors := float64(r.Rounds[1].BytesStream) / float64(4*8*values)
			if scheme == "auto" && (r.Scheme != "masked" || vectors < 1.4 || vectors > 2) {
				t.Errorf("under %s a hospital sends %.2f vectors, want 1.5 under masked", r.Scheme, vectors)
			}

			weights := make([]float32, values)
			_, err = binary.Decode(r.Result.Model, binary.LittleEndian, weights)
			require.NoError(t, err)
			if want := -defaults.Clip * float64(updates) / 4; math.Abs(float64(weights[0])/want-1) > 0.4 {
				t.Errorf("the first weight is %v, want about %v", weights[0], want)
			}

			squares := 0.0
			for _, w := range weights[1:] {
				squares += math.Pow(float64(w)*r.Privacy.Sampling*float64(r.Result.Examples)/r.Privacy.Multiplier/defaults.Clip, 2)
			}
			if variance := squares / float64(values-1); math.Abs(variance/wantVariance-1) > 6*math.Sqrt(2/float64(values)) {
				t.Errorf("the noise has %v times the variance that one round is charged for, want %v", variance, wantVariance)
			}
		})
	}
}

func TestAPrivateDemonstrationSaysWhatItCost(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	o := privateProgram(t, 4)
	o.Rounds = 1
	r, err := Train(t.Context(), o, quietOptions())
	require.NoError(t, err)
	if r.Privacy.Without["loss"] != 0.5 || !strings.Contains(r.Training[0].Text(), "rare outcome") {
		t.Errorf("%+v, with the warnings %q", r.Privacy, r.Training[0].Warnings)
	}

	r.Privacy.With = map[string]float64{"loss": 0.625}
	if text := r.Privacy.Text(); !strings.Contains(text, "epsilon = 3") || !strings.Contains(text, "+0.125") {
		t.Error(text)
	}
}
