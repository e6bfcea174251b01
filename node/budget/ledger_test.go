package budget

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/privacy"
	"consilium/node/record"
)

func training(t *testing.T, hash int, epsilon float64) Bill {
	t.Helper()
	m, err := privacy.Calibrate(privacy.Settings{Epsilon: epsilon, Delta: Delta, Rounds: 200, Noises: 2})
	require.NoError(t, err)
	return Bill{Study: "network", Hash: fmt.Sprint("network-", hash), Charge: m.Charge}
}

func TestATrainingMayTakeTheWholeBudget(t *testing.T) {
	home := t.TempDir()
	require.NoError(t, training(t, 0, Epsilon).Pay(home, t.TempDir(), Whole()))

	spent := (*SpentError)(nil)
	err := study(1).Pay(home, t.TempDir(), Whole())
	if !errors.As(err, &spent) || !strings.Contains(err.Error(), "of 8.00, with this one it would be 8.1") {
		t.Errorf("a study after it: %v", err)
	}
}

func TestBothKindsOfChargesShareTheBudget(t *testing.T) {
	home := t.TempDir()
	var charges []privacy.Charge
	for i := range 10 {
		require.NoError(t, study(i).Pay(home, t.TempDir(), Whole()))
		charges = append(charges, study(i).Charge)
	}

	text, _, err := training(t, 0, 3).Describe(home, 0)
	if err != nil || !strings.Contains(text, "costs each patient epsilon = 3.00") || !strings.Contains(text, "budget of 8.00") {
		t.Errorf("%q, %v", text, err)
	}

	for i := range 4 {
		b := training(t, i, 3)
		require.NoError(t, b.Pay(home, t.TempDir(), Whole()))
		charges = append(charges, b.Charge)
	}
	fifth := training(t, 4, 3)
	var spent *SpentError
	if err := fifth.Pay(home, t.TempDir(), Whole()); !errors.As(err, &spent) || privacy.Compose(Delta, append(charges, fifth.Charge)...) <= Epsilon {
		t.Errorf("the fifth training: %v", err)
	}

	rho, err := Spent(home)
	if want := privacy.Compose(Delta, charges...); err != nil || !(math.Abs(privacy.Epsilon(rho, Delta)-want) <= 1e-9) || !(want <= Epsilon) {
		t.Errorf("epsilon = %v is spent, want %v; %v", privacy.Epsilon(rho, Delta), want, err)
	}
}

func TestARestoredHomePaysOnceForATraining(t *testing.T) {
	paid := t.TempDir()
	forgotten := t.TempDir()
	b := training(t, 0, 3)
	require.NoError(t, b.Pay(paid, t.TempDir(), Whole()))

	for _, home := range []string{paid, forgotten, forgotten} {
		require.NoError(t, b.Recall(home, t.TempDir()))
		events, err := record.Read(home)
		if err != nil || len(events) != 1 || events[0].Sampled == nil || !(math.Abs(events[0].Sampled.Epsilon-3) <= 0.01) {
			t.Errorf("the record has %+v, %v", events, err)
		}
	}
}
