package budget

import (
	"math"
	"testing"

	"consilium/internal/test/require"
)

func TestRecallChargesUpToTheFullCostOnce(t *testing.T) {
	home := t.TempDir()
	c := study(1)
	require.NoError(t, PayFor(home, c, []Sum{{Name: "first", Rho: c.Rho / 10}}))
	require.NoError(t, study(2).bill().Pay(home))

	for range 2 {
		require.NoError(t, c.bill().Recall(home))
		require.NoError(t, study(2).bill().Recall(home))
		require.NoError(t, study(3).bill().Recall(home))
	}
	require.NoError(t, PayFor(home, c, []Sum{{Name: "second", Rho: c.Rho / 2}})) // the study continues
	require.NoError(t, study(3).bill().Pay(home))

	if spent, err := Spent(home); err != nil || !(math.Abs(spent-3*c.Rho) <= 1e-12) {
		t.Errorf("three studies of %v cost %v: %v", c.Rho, spent, err)
	}
}
