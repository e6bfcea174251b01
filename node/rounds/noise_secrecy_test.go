package rounds

import (
	"fmt"
	"math"
	"os"
	"testing"

	"consilium/internal/test/cases"
	"consilium/internal/test/require"
	"consilium/internal/test/secrecy"
	"consilium/model/privacy"
	"consilium/node/study"
	"consilium/protocol"
)

// zeroSums is a Work that draws no samples, and whose updates are zero.
type zeroSums struct{ StudyWork }

func (zeroSums) Update([]byte, Draw) (protocol.Vector, error) {
	return make(protocol.Vector, zeroLength), nil
}

// What the driver gets for a noisy step is the noise alone. It has the full variance, and is unrelated to that of any other step.
func TestEveryNoisyStepGetsItsNoise(t *testing.T) {
	f := newFederation(t, 3, study.Study{Rounds: 3})
	h, err := f.Open(0, f.Options(0))
	require.NoError(t, err)
	defer h.Close()

	const variance = privacy.Width * privacy.Width
	earlier := map[string]protocol.Vector{}
	for _, c := range []struct {
		name    string
		work    StudyWork
		step    Step
		state   string
		surplus int
	}{
		{"a sum", zeroSums{}, Step{Noisy: true}, "a", 0},
		{"the next sum", zeroSums{}, Step{Noisy: true}, "b", 0},
		{"a sample", &zeroGradients{}, sampledStep, "a", 0},
		{"a sample for a larger set", &zeroGradients{}, sampledStep, "a", 1},
	} {
		work := (&part{hospital: h, Study: f.study, StudyWork: c.work}).driven()
		noise, err := work.Update(c.step.Attempt(0, []byte(c.state), c.surplus))
		require.NoError(t, err)

		if ratio := meanProduct(noise, noise) / variance; !(math.Abs(ratio-1) <= 7*math.Sqrt(2./zeroLength)) {
			t.Errorf("%s has %v times the variance that is charged, want 1", c.name, ratio)
		}
		for name, other := range earlier {
			if r := meanProduct(noise, other) / variance; !(math.Abs(r) <= 7/math.Sqrt(zeroLength)) {
				t.Errorf("the noises of %s and of %s have the correlation %v, want 0", c.name, name, r)
			}
		}
		earlier[c.name] = noise
	}
}

// askingPrivately returns a federation whose study asks a question about the ward with differential privacy, and its tables.
func askingPrivately(t *testing.T, question string) (*federation, []string) {
	t.Helper()
	file, files := cases.Ward(t, t.TempDir())
	dictionary, err := os.ReadFile(file)
	require.NoError(t, err)
	text := fmt.Sprintf("name = \"private\"\ndictionary = \"d.toml\"\n[privacy]\nepsilon = 8\n[analysis]\nQ = %q\n", question)
	return asking(t, text, string(dictionary), files), files
}

// The noise of a question is named and charged.
func TestTheSumOfAPrivateQuestionGetsItsNoise(t *testing.T) {
	f, files := askingPrivately(t, "table(sex, died)")
	noisy, err := f.study.Noisy(f.Roster.Thresholds())
	require.NoError(t, err)
	h, err := f.Open(0, f.Options(0))
	require.NoError(t, err)
	defer h.Close()
	sums, err := OpenSums(f.Homes[0], files[0], files[0], f.Roster, f.study)
	require.NoError(t, err)

	work := NoisyQuestions{Ask: noisy, Rows: f.work[0].(Questions).Rows}
	p := &part{hospital: h, Study: f.study, StudyWork: zeroSums{work}, Sums: sums}
	require.NoError(t, os.MkdirAll(p.dir(), 0o700))
	state, err := work.Start()
	require.NoError(t, err)

	step, _, err := work.Next(state)
	require.NoError(t, err)
	noise, err := p.driven().Update(step.Attempt(0, state, 0))
	require.NoError(t, err)
	if ratio := meanProduct(noise, noise) / (privacy.Width * privacy.Width); !(math.Abs(ratio-1) <= 7*math.Sqrt(2./zeroLength)) {
		t.Errorf("the noise has %v times the variance that is charged, want 1", ratio)
	}
}

func TestANetworksBatchDependsOnTheSeed(t *testing.T) {
	f, _ := askingPrivately(t, "nnet(died ~ age, rounds = 2, sampling = 0.5)")
	network, err := f.study.WithSampling(f.study.Questions(), f.Roster.Thresholds())
	require.NoError(t, err)
	work := PrivateNetwork{Network: network, Rows: f.work[0].(Questions).Rows}

	// The first sum is over all patients, and the second over a batch.
	state, err := work.Start()
	require.NoError(t, err)
	setup, err := work.Update(state, Draw{Seed: secrecy.Seed()})
	require.NoError(t, err)
	state, err = work.Apply(state, setup, nil)
	require.NoError(t, err)

	gradients := map[string]bool{}
	for i := range 4 {
		gradient, err := work.Update(state, Draw{Seed: secrecy.Seed(i)})
		require.NoError(t, err)
		gradients[fmt.Sprint(gradient)] = true
	}
	if len(gradients) != 4 {
		t.Errorf("four seeds give %d different gradients, want 4", len(gradients))
	}
}

// sizedGradients keeps the surplus for which it was asked to size its noise.
type sizedGradients struct {
	zeroGradients
	surplus int
}

func (w *sizedGradients) Update(state []byte, d Draw) (protocol.Vector, error) {
	w.surplus = d.Surplus
	return w.zeroGradients.Update(state, d)
}

func TestNoiseIsSizedForTheSetThatItsRoundDemands(t *testing.T) {
	f := newFederation(t, 3, study.Study{Rounds: 3})
	h, err := f.Open(0, f.Options(0))
	require.NoError(t, err)
	defer h.Close()

	for surplus := range 3 {
		w := &sizedGradients{}
		_, err := (&part{hospital: h, Study: f.study, StudyWork: w}).driven().Update(sampledStep.Attempt(0, nil, surplus))
		if err != nil || w.surplus != surplus {
			t.Errorf("the noise counts on %d further hospitals, want %d: %v", w.surplus, surplus, err)
		}
	}
}
