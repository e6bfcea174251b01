package budget

import (
	"math"
	"testing"

	"consilium/internal/test/require"
)

func TestRecallChargesUpToTheFullCostOnce(t *testing.T) {
	home := t.TempDir()
	c := study(1)
	require.NoError(t, c.PaySum(home, t.TempDir(), "first", c.Charge.Rho/10))
	require.NoError(t, study(2).Pay(home))

	for range 2 {
		require.NoError(t, c.Recall(home))
		require.NoError(t, study(2).Recall(home))
		require.NoError(t, study(3).Recall(home))
	}
	require.NoError(t, c.PaySum(home, t.TempDir(), "second", c.Charge.Rho/2)) // the study continues
	require.NoError(t, study(3).Pay(home))

	if spent, err := Spent(home); err != nil || !(math.Abs(spent-3*c.Charge.Rho) <= 1e-12) {
		t.Errorf("three studies of %v cost %v: %v", c.Charge.Rho, spent, err)
	}
}
