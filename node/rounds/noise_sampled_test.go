package rounds

import (
	"math"
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/privacy"
	"consilium/node/driver"
	"consilium/node/study"
	"consilium/protocol"
)

// zeroGradients is a sampled work whose update is zero but for its last word. It keeps the seeds that it gets.
type zeroGradients struct {
	StudyWork
	last  int64
	seeds [][32]byte
}

const zeroLength = 20_000

var sampledStep = Step{Noisy: true, terms: driver.Terms{Noise: driver.NoiseOfRound}}

func (w *zeroGradients) Update(_ []byte, d Draw) (protocol.Vector, error) {
	w.seeds = append(w.seeds, d.Seed)
	return append(make(protocol.Vector, zeroLength), w.last), nil
}

func meanProduct(a, b protocol.Vector) (mean float64) {
	for i := range zeroLength {
		mean += float64(a[i]) * float64(b[i]) / zeroLength
	}
	return mean
}

// Any noise defeats the reading of rows, so this test is about its amount. The keys are random, hence the bound of six standard errors.
func TestEverySampledRoundHasItsOwnSampleAndNoise(t *testing.T) {
	f := newFederation(t, 3, study.Study{Rounds: 3})
	other, err := study.New(study.Study{Task: "synthetic", Rounds: 4})
	require.NoError(t, err)

	work := &zeroGradients{}
	var nodes []*part
	for i := range 2 {
		h, err := f.Open(i, f.Options(i))
		require.NoError(t, err)
		defer h.Close()
		nodes = append(nodes, &part{hospital: h, Study: f.study, StudyWork: work})
	}
	otherStudy := &part{hospital: nodes[0].hospital, Config: Config{Study: other, StudyWork: work}}
	otherTable := &part{hospital: nodes[0].hospital, Config: Config{Study: f.study, StudyWork: work,
		Sums: &Sums{content: func() (string, error) { return "another table", nil }}}}

	draw := func(n *part, round uint64, state string) protocol.Vector {
		v, err := n.driven().Update(sampledStep.Attempt(round, []byte(state), 0))
		require.NoError(t, err)
		return v
	}
	names := []string{"a round", "its retry", "the next round", "another state", "another hospital", "another study", "another table"}
	noises := []protocol.Vector{draw(nodes[0], 1, "a"), draw(nodes[0], 2, "a"), draw(nodes[0], 2, "b"), draw(nodes[0], 1, "b"),
		draw(nodes[1], 1, "a"), draw(otherStudy, 1, "a"), draw(otherTable, 1, "a")}
	for i, seed := range work.seeds {
		if j := slices.Index(work.seeds, seed); j != i {
			t.Errorf("%s has the sample of %s", names[i], names[j])
		}
	}

	if again := draw(nodes[0], 1, "a"); !slices.Equal(again, noises[0]) || work.seeds[len(names)] != work.seeds[0] {
		t.Error("a restart draws another sample or other noise")
	}
	work.last = 1
	names = append(names, "a restart with another update")
	noises = append(noises, draw(nodes[0], 1, "a"))

	for i, a := range noises {
		if ratio := meanProduct(a, a) / (privacy.Width * privacy.Width); !(math.Abs(ratio-1) <= 6*math.Sqrt(2./zeroLength)) {
			t.Errorf("%s has %v times the variance that is charged", names[i], ratio)
		}
		for j, b := range noises[:i] {
			if r := meanProduct(a, b) / (privacy.Width * privacy.Width); !(math.Abs(r) <= 6/math.Sqrt(zeroLength)) {
				t.Errorf("the noises of %s and of %s have the correlation %v", names[i], names[j], r)
			}
		}
	}
}
