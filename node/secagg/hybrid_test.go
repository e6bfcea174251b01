package secagg

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/protocol"
)

func TestASeriesWithoutHybridKeepsItsHash(t *testing.T) {
	cfg, err := Config{Scheme: "paillier", Length: 9000, Limit: 1000}.withDefaults()
	require.NoError(t, err)
	released := protocol.Digest("consilium/secagg/1", []byte(`name="test" scheme=paillier length=9000 limit=1000 timeout=1m0s`))

	for _, cfg.Hybrid = range []bool{false, true} {
		d := cfg.description("test")
		round := d.Round(protocol.Thresholds{Parties: 3}, cfg.step(), 0).Description
		if (d.Hash != released) != cfg.Hybrid || round.Hybrid != cfg.Hybrid {
			t.Errorf("with Hybrid %v the series is %s, and its rounds are hybrid: %v", cfg.Hybrid, d.Text, round.Hybrid)
		}
	}
}

// It takes real time to make a key that Join accepts, and the driver fetches another Config only in real time.
func TestAHybridSeries(t *testing.T) {
	long.SkipUnlessSlow(t)

	dir := t.TempDir()
	require.NoError(t, Found(dir, threeLocal, 2048))
	cfg := Config{Scheme: "paillier", Hybrid: true, Length: 10_000, Limit: 1000}
	join := func(t *testing.T, member, series string, cfg Config) *Peer {
		p, err := Join(filepath.Join(dir, member), series, cfg)
		require.NoError(t, err)
		t.Cleanup(func() { crash(p) })
		return p
	}
	ctx, cancel := await.Context(t)
	defer cancel()

	t.Run("sums", func(t *testing.T) {
		var all sync.WaitGroup
		for member, value := range map[string]int64{"a": -1000, "b": 1000, "c": -7} {
			p := join(t, member, "test", cfg)
			all.Go(func() {
				got, err := p.Sum(ctx, 1, slices.Repeat([]int64{value}, cfg.Length))
				if err != nil || !slices.Equal(got.Sum, slices.Repeat([]int64{-7}, cfg.Length)) {
					t.Errorf("%s has a wrong sum, or the error %v", member, err)
				}
			})
		}
		all.Wait()
	})

	plain := cfg
	plain.Hybrid = false
	t.Run("cannot be repeated without the switch", func(t *testing.T) {
		if _, err := Join(filepath.Join(dir, "a"), "test", plain); !errors.Is(err, ErrConfigMismatch) {
			t.Errorf("got %v, want %v", err, ErrConfigMismatch)
		}
	})

	t.Run("names a member of an earlier release", func(t *testing.T) {
		a, b := join(t, "a", "second", cfg), join(t, "b", "second", plain)
		h := a.hospital

		// Identify may replace the version again while the connections settle.
		await.State(t, "a names b", func() (any, bool) {
			require.NoError(t, h.Host.Peerstore().Put(h.PeerID(b.hospital.Self), "AgentVersion", "hospital-node/0.17.0"))
			brief, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
			defer cancel()
			_, err := a.Sum(brief, 1, make([]int64, cfg.Length))
			return err, strings.Contains(fmt.Sprint(err), "b (runs release 0.17.0, and must upgrade")
		})
	})
}
