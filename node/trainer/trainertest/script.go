package trainertest

import (
	"fmt"
	"os"
	"time"
)

// beginScript plays a script's lines above consilium.fit, and returns further fields of the model's frame.
func (s start) beginScript(table []byte) string {
	for _, err := os.Stat(s.Settings.Awaits); s.Settings.Awaits != "" && err != nil; _, err = os.Stat(s.Settings.Awaits) {
		time.Sleep(10 * time.Millisecond)
	}
	_ = os.WriteFile("rows.csv", table, 0o600) // the test misses it

	split := 0
	if s.Settings.Script == "reshuffles" {
		split = os.Getpid()
	}
	return fmt.Sprintf(`,"method":"fit","loop":{"epochs":2,"batch":200},"split":"%d","fitted":[{"kind":"loss","digest":"%[1]d"}]`, split)
}

// endScript plays its lines below, and exits.
func (s start) endScript(model []byte) {
	fmt.Fprintln(os.Stderr, "tested at", s.Hospital)
	if os.WriteFile("model.bin", model, 0o600) != nil || s.Settings.Script == "fails" {
		os.Exit(1)
	}
	os.Exit(0)
}
