package analysis

import (
	"errors"
	"maps"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// TestNoisyStatesOfRelease020 uses a state that the release stored for this question and these patients.
func TestNoisyStatesOfRelease020(t *testing.T) {
	d, _, _ := simulated(rand.New(rand.NewPCG(1, 1)), 4000, 1, -1, false)
	n, err := Together{question(t, "glm(y ~ a, binomial)", Context{Dictionary: d})}.WithNoise(Noise{Cost: 0.2, Certain: 1, Hospitals: 1})
	require.NoError(t, err)

	begun := Known{
		"0/rows": {3998.7678475577027}, "0/mean": {0.27590134615406553}, "0/scales": {0.016032823735188335, 0.7441389656898764},
		"0/moments": {3097.234152498037, 0, 3097.234152498037}, "0/weights": {-0.939016440070899, -0.1023331815103402},
		"0/approached": {1},
	}
	finished := Known{
		"0/from": {-0.9419164276976765}, "0/blur": {7.102046932591334}, "0/noise": {1.781051732440288},
		"0/variance": {0.7510325518790135}, "0/last": {659.827855946704, -27.651266946790372, 839.2923568400975},
	}
	maps.Copy(finished, begun)

	a := n.Answer(finished)[0]
	slope := a.Terms[1]
	if n.Next(finished) != nil || !strings.Contains(a.Note, "ask again") ||
		!(math.Abs(float64(slope.Estimate)+0.13751891276848963) <= 1e-12) || !(math.Abs(float64(slope.StdError)-0.04029797118134384) <= 1e-12) {
		t.Errorf("the stored answer is %+v, with the note %q", slope, a.Note)
	}

	if err := n.CheckResumable(begun); !errors.Is(err, ErrOutdated) || n.CheckResumable(finished) != nil {
		t.Errorf("only a fit that the release began cannot go on: %v", err)
	}
}
