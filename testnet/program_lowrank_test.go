package testnet

import (
	"bytes"
	"encoding/binary"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/trainer"
	"consilium/testnet/cohort"
)

// distanceBetween returns the Euclidean distance of two models.
func distanceBetween(t *testing.T, a, b []byte) (distance float64) {
	t.Helper()
	x, y := make([]float32, len(a)/4), make([]float32, len(a)/4)
	require.NoError(t, binary.Read(bytes.NewReader(a), binary.LittleEndian, x))
	require.NoError(t, binary.Read(bytes.NewReader(b), binary.LittleEndian, y))
	for i := range x {
		distance = math.Hypot(distance, float64(x[i]-y[i]))
	}
	return distance
}

// The program's changes have rank 2, so after the first step the bases miss nothing. A hospital is killed, misses a step and returns.
// Each scheme has to reach the same model, which is near that of exact sums.
func TestLowRankGradientsUnderEveryScheme(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	exact := trainWithRestart(t, "shamir", trainer.Settings{})
	t.Run("32 bits", func(t *testing.T) {
		schemes := []string{"shamir", "masked"}
		if long.Run() {
			schemes = append(schemes, "paillier")
		}
		compressesAlike(t, schemes, trainer.Settings{Rank: 4}, exact, 0.05)
	})
	t.Run("8 bits", func(t *testing.T) {
		schemes := []string{"masked"}
		if long.Run() {
			schemes = append(schemes, "shamir", "paillier")
		}
		compressesAlike(t, schemes, trainer.Settings{Rank: 16, Bits: 8}, exact, 0.1)
	})
}

// compressesAlike checks that all schemes give one model, within a relative distance of the exact one.
func compressesAlike(t *testing.T, schemes []string, compression trainer.Settings, exact []byte, limit float64) {
	low := trainWithRestart(t, schemes[0], compression)
	if d := relativeDistance(t, low, exact); !(d > 0 && d <= limit) {
		t.Errorf("the model is %.2g from that of exact sums, want more than 0 and at most %v", d, limit)
	}
	for _, scheme := range schemes[1:] {
		if !bytes.Equal(trainWithRestart(t, scheme, compression), low) {
			t.Errorf("%s gives another model than %s", scheme, schemes[0])
		}
	}
}

// trainWithRestart returns a matrix after six steps, of which a killed hospital misses the third.
func trainWithRestart(t *testing.T, scheme string, compression trainer.Settings) []byte {
	const rows, columns = 96, 160
	o := programAt("", map[string]any{"values": rows * columns, "rows": rows, "withoutMetrics": true})
	o.Scheme = scheme
	o.Rounds = 6
	o.Faults = []string{"kill:hospital-2@3:describe+1"}
	o.Program.Rank = compression.Rank
	o.Program.Bits = compression.Bits
	o.Program.Optimiser = trainer.Average
	o.Program.Rate = 1

	r, err := Train(t.Context(), o, quietOptions())
	require.NoError(t, err)
	for _, round := range r.Rounds {
		want := slices.Clone(o.Names)
		if round.Round == 3 {
			want = slices.Delete(want, 1, 2)
		}
		if !slices.Equal(round.Included, want) {
			t.Fatalf("%s: round %d sums %v, want %v", scheme, round.Round, round.Included, want)
		}
	}
	return r.Result.Model
}

func relativeDistance(t *testing.T, got, want []byte) float64 {
	return distanceBetween(t, got, want) / distanceBetween(t, want, make([]byte, len(want)))
}

// The accuracy of low-rank gradients is measured by testdata/lowrank.py, which has to compute what real nodes do.
func TestLowRankSimulationAgreesWithRealNodes(t *testing.T) {
	long.SkipUnlessLong(t)
	python := long.Torch(t)
	const script = "testdata/lowrank.py"

	simulate := func(rank string) []byte {
		file := filepath.Join(t.TempDir(), "weights")
		if out, err := exec.Command(python, script, "trial", rank, "4", file).CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		weights, err := os.ReadFile(file)
		require.NoError(t, err)
		return weights
	}

	o := TrainOptions{Cohort: cohort.NoTables(4), Command: []string{python, script}, Rounds: 4, Seed: 1, Program: trainer.Settings{Rank: 16}}
	r, err := Train(t.Context(), o, quietOptions())
	require.NoError(t, err)

	low := simulate("16")
	ratio := distanceBetween(t, r.Result.Model, low) / distanceBetween(t, simulate("0"), low)
	t.Logf("the nodes differ from the simulation by %.2g of what the compression changes", ratio)
	if !(ratio < 0.05) {
		t.Fail()
	}
}
