package identity

import (
	"crypto/ed25519"
	"math"
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/privacy"
	"consilium/protocol"
)

// The same part has the same noise. Any other part, state, study or home has noise that has nothing to
// do with it.
func TestNoiseIsDrawnOnceForEachThing(t *testing.T) {
	const values = 2000
	noise := func(home, study, state byte, part int64) protocol.Vector {
		id := FromKey(ed25519.NewKeyFromSeed(slices.Repeat([]byte{home}, ed25519.SeedSize)))
		v := make(protocol.Vector, values)
		v[0] = part
		require.NoError(t, id.AddNoise(protocol.Hash{study}, []byte{state}, v))
		v[0] -= part
		return v
	}
	first := noise(1, 1, 1, 5)
	if !slices.Equal(first, noise(1, 1, 1, 5)) {
		t.Error("a restart draws other noise")
	}
	for what, other := range map[string]protocol.Vector{
		"home": noise(2, 1, 1, 5), "study": noise(1, 2, 1, 5), "state": noise(1, 1, 2, 5), "part": noise(1, 1, 1, 6),
	} {
		var product float64
		for i := range first {
			product += float64(first[i]) * float64(other[i]) / privacy.Width / privacy.Width
		}
		if z := product / math.Sqrt(values); !(math.Abs(z) <= 5) {
			t.Errorf("with another %s the noise is correlated: %.1f standard deviations", what, z)
		}
	}
}
