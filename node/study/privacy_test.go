package study

import (
	"crypto/ed25519"
	"encoding/binary"
	"math"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/privacy"
	"consilium/node/identity"
	"consilium/protocol"
)

// TestNoiseSufficesWithoutColluders simulates the worst case for the noise. Liars add no noise, colluders subtract their own, and as
// many hospitals are missing as the thresholds allow. The remaining noise hides as much as the study promises.
func TestNoiseSufficesWithoutColluders(t *testing.T) {
	const rounds = 2000
	var identities []*identity.Identity
	for i := range 10 {
		seed := make([]byte, ed25519.SeedSize)
		seed[0] = byte(i)
		identities = append(identities, identity.FromKey(ed25519.NewKeyFromSeed(seed)))
	}
	for _, c := range []struct {
		thresholds protocol.Thresholds
		colluders  int
		noises     int
	}{
		{protocol.Thresholds{Parties: 4, Dropouts: 1}, 0, 2},
		{protocol.Thresholds{Parties: 7, Liars: 1, Dropouts: 1}, 0, 3},
		{protocol.Thresholds{Parties: 10, Liars: 1, Dropouts: 2}, 2, 3},
	} {
		s := &Study{Privacy: &Privacy{Epsilon: 1}, Colluders: c.colluders}
		if got := s.minHonestNoises(c.thresholds); got != c.noises {
			t.Errorf("%+v: %d noises are sure, not %d", c.thresholds, got, c.noises)
		}
		set := identities[:c.thresholds.SmallestSet()]
		honest := set[c.thresholds.Liars+max(1, c.colluders):] // the others add none, or subtract their own
		var squares float64
		for round := range rounds {
			sum := make(protocol.Vector, 1)
			for _, id := range honest {
				part := make(protocol.Vector, 1)
				require.NoError(t, id.AddNoise(protocol.Hash{}, binary.BigEndian.AppendUint64(nil, uint64(round)), part))
				sum[0] += part[0]
			}
			squares += math.Pow(float64(sum[0])/privacy.Width, 2)
		}
		variance := squares / rounds
		spread := float64(c.noises) * math.Sqrt(2./rounds)
		if !(math.Abs(variance-float64(c.noises)) <= 4*spread) {
			t.Errorf("%+v: the variance is that of %.2f noises, not %d", c.thresholds, variance, c.noises)
		}
	}
}

func TestPrivateStudies(t *testing.T) {
	read := func(text string) (*Study, error) { return Parse([]byte(text), nil) }
	s, err := read("task = \"heart\"\n[privacy]\nepsilon = 1\n")
	require.NoError(t, err)
	four := protocol.Thresholds{Parties: 4, Dropouts: 1}
	p, err := s.Program(four)
	require.NoError(t, err)
	if plan := p.Plan(); plan.Private == nil || plan.Private.Delta != DefaultDelta || plan.Private.Noises != 2 || plan.Rounds != 10 ||
		plan.Rate != 1.5 {
		t.Errorf("plan %+v, private %+v", plan, plan.Private)
	}
	if rho := privacy.Rho(1, DefaultDelta); s.Cost() != rho {
		t.Errorf("the study costs %v, not %v", s.Cost(), rho)
	}
	for text, why := range map[string]string{
		"task = \"heart\"\nscheme = \"spdz\"\n[privacy]\nepsilon = 1\n":    "scheme spdz reveals none",
		"task = \"heart\"\ntrainer = \"fedavg\"\n[privacy]\nepsilon = 1\n": "trainer fedavg",
		"task = \"heart\"\ntrainer = \"newton\"\n[privacy]\nepsilon = 1\n": "trainer newton",
		"task = \"heart\"\n[privacy]\nepsilon = 0\n":                       "epsilon = 0",
		"task = \"heart\"\n[privacy]\nepsilom = 1\n":                       "privacy.epsilon",
	} {
		s, err := read(text)
		if err == nil {
			_, err = s.Program(four)
		}
		if err == nil || !strings.Contains(err.Error(), why) {
			t.Errorf("%s%v, want an error with %q", text, err, why)
		}
	}
}
