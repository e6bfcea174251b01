package testnet

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/protocol"
)

// Deadlines are in ticks. With ticks for four hospitals, a hundred on one machine miss every deadline, and work on that instead of
// the round.
func TestManyHospitalsHaveLongerTicks(t *testing.T) {
	long.SkipIfShort(t)

	file := filepath.Join(t.TempDir(), "many.toml")
	if err := os.WriteFile(file, []byte("name = \"many\"\nhospitals = 60\n[study]\ntask = \"synthetic\"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, prepared := range map[string]func() (*scenario, error){
		"demo":     func() (*scenario, error) { return prepare(DemoOptions{Hospitals: 60}) },
		"manifest": func() (*scenario, error) { return readManifest(t.Context(), file, Virtual) },
	} {
		s, err := prepared()
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if got := s.study.TickLength(); got < 8*demoTick || got > time.Second {
			t.Errorf("%s: a tick of %v among 60 hospitals, %v among four", name, got, demoTick)
		}
	}
}

// TestManyHospitals: one of many drops out. They share one machine, so in real time a loaded one would miss every deadline.
func TestManyHospitals(t *testing.T) {
	long.SkipIfShort(t)

	hospitals := long.Size(9, 30, 100)
	report, err := run(t, DemoOptions{
		Hospitals:    hospitals,
		Mode:         Virtual,
		Scheme:       protocol.SchemeShamir,
		Rounds:       1,
		Faults:       []string{"kill:3@1:open"},
		TestFraction: noTestRows,
	})
	exact(t, report, err)
	if got := len(round(t, report, 1).Included); got != hospitals {
		t.Errorf("%d hospitals are in the sum of round 1, want all %d: the one that dropped out had dealt", got, hospitals)
	}
}
