package replay040

import (
	"testing"

	"consilium/internal/test/require"
	"consilium/model/privacy"
)

// The multipliers are those that privacy.Calibrate of release 0.4.0 returns.
func TestTheNoiseIsThatOfRelease040(t *testing.T) {
	for settings, want := range map[privacy.Settings]float64{
		{Epsilon: 3, Delta: 1e-5, Rounds: 100, Noises: 3}:   1.805,
		{Epsilon: 20, Delta: 1e-10, Rounds: 100, Noises: 3}: 0.803,
	} {
		sgd, err := calibrate(settings)
		require.NoError(t, err)
		if sgd.Charge.Multiplier != want {
			t.Errorf("%+v: the multiplier is %v, want %v", settings, sgd.Charge.Multiplier, want)
		}
	}
}
