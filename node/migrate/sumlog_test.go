package migrate

import (
	"testing"

	"consilium/internal/test/require"
	"consilium/node/driver"
	"consilium/node/store"
)

func TestALogOfRelease040BecomesACheckpoint(t *testing.T) {
	home := unpack(t, "0.4.0", "chur")
	var logged []string
	for _, e := range studiesOf(t, home) {
		if dir := dirOf(home, e); !store.SumLog(dir).IsEmpty() {
			logged = append(logged, dir)
		}
	}
	if len(logged) != 1 {
		t.Fatalf("the studies with a log are %v, want one", logged)
	}

	for range 2 {
		mustMigrate(t, home)
		reached, _, err := driver.ReadReached(logged[0])
		require.NoError(t, err)
		if reached.Round != 10 || !store.SumLog(logged[0]).IsEmpty() { // the log has the rounds from 1 to 9
			t.Errorf("the checkpoint is of round %d, want 10 and no log", reached.Round)
		}
	}
}
