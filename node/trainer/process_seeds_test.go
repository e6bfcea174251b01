package trainer

import (
	"crypto/ed25519"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/internal/test/secrecy"
)

// The public half of the key stays the same, so that only a secret can change the seeds.
func TestAProgramsSeedsDependOnThePrivateKey(t *testing.T) {
	public := secrecy.Seed("public")
	secrecy.DependsOnSeed(t, "the seeds of a program", func(private [32]byte) []byte {
		s, err := NewSecrets(slices.Concat(private[:], public[:]), []ed25519.PublicKey{public[:]}, []byte("study"))
		require.NoError(t, err)

		derived := Config{Secrets: s}.secrets()
		_, long := derived.roundSeeds(1)
		seed, err := hex.DecodeString(long)
		require.NoError(t, err)
		return append(seed, derived.rounding...)
	})
}

// The short seed can be found by search, so it must not determine the long one. Among some 60,000 secrets, two have the same short seed.
func TestAProgramsLongSeedDoesNotFollowFromItsShortOne(t *testing.T) {
	longByShort := map[uint64]string{}
	for i := 0; ; i++ {
		short, long := Secrets{seed: fmt.Append(nil, i)}.roundSeeds(1)
		if earlier, collides := longByShort[short]; collides {
			if long == earlier {
				t.Errorf("two secrets with the short seed %d have the same long seed", short)
			}
			return
		}
		longByShort[short] = long
	}
}

// The program gives every patient the same gradient, so an update shows the size of its batch.
func TestAProgramsBatchDependsOnTheSeed(t *testing.T) {
	plan := privatePlan(t, func(p *Plan) {
		p.Tensors = []Tensor{{Name: "w", DType: "F32", Shape: []int{4}}}
		p.Metrics = []string{"loss"}
		p.Tied = nil
		p.Settings.Settings = map[string]any{"clips": true}
	})
	h := start(t, plan, "a1", func(cfg *Config) { cfg.layout = tableLayout{Test: strings.Repeat("0", 1000)} })
	state := privateRound(t, plan, plan.initialState(make([]byte, 16)), 0, 1, 2, 3, 4)

	updates := map[string]bool{}
	for i := range 4 {
		update, err := h.UpdatePrivately(state, secrecy.Seed(i), 0)
		require.NoError(t, err)
		updates[fmt.Sprint(update)] = true
	}
	if len(updates) < 3 {
		t.Errorf("four seeds give %d different updates, want at least 3", len(updates))
	}
}
