package testnet

import (
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// Real nodes train with 8-bit updates under every scheme, while a hospital is killed and comes back. The changes are up to 1/8.
func TestEightBitsUnderEveryScheme(t *testing.T) {
	long.SkipUnlessSlow(t)
	t.Parallel()

	for scheme, values := range map[string]int{"shamir": 5000, "paillier": 4096, "masked": 750_000} { // the last is sliced
		if scheme == "paillier" && !long.Run() {
			continue
		}
		t.Run(scheme, func(t *testing.T) {
			o := programAt("", map[string]any{"values": values})
			o.Scheme = scheme
			o.Program.Bits = 8
			o.Faults = []string{"kill:hospital-2@3:open+1"}

			r, err := Train(t.Context(), o, quietOptions())
			require.NoError(t, err)
			if r.Result.Round != 3 || *r.FedAvg < 1e-4 || *r.FedAvg > 0.025 {
				t.Errorf("%d rounds, %v from FedAvg", r.Result.Round, *r.FedAvg)
			}
		})
	}
}
