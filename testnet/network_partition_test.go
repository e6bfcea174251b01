package testnet

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// The network is split into halves for 90 seconds. Within 30 seconds after that, real nodes continue, and end with one model.
func TestAPartitionInHalvesHeals(t *testing.T) {
	long.SkipUnlessSlow(t)

	for _, phase := range []string{"commit", "agree"} {
		file := filepath.Join(t.TempDir(), "halves.toml")
		require.NoError(t, os.WriteFile(file,
			[]byte("hospitals = 4\nfaults = [\"partition:north,south@1:"+phase+"+90s\"]\n[study]\ntask = \"synthetic\"\nrounds = 2\n"),
			0o600))
		r, err := Run(t.Context(), file, Virtual, Options{Logger: slog.New(slog.DiscardHandler), Tell: quiet})
		require.NoError(t, err)
		if r.VirtualSeconds == nil || *r.VirtualSeconds > 125 || *r.VirtualSeconds < 90 {
			t.Errorf("%s: over after %v s", phase, *r.VirtualSeconds)
		}
	}
}
