package seeds

import (
	"cmp"
	"flag"
	"os"
	"testing"

	"pgregory.net/rapid"

	"consilium/internal/test/long"
)

func init() {
	if os.Getenv("CONSILIUM_SEEDS") == "new" {
		return
	}
	if err := flag.Set("rapid.seed", cmp.Or(os.Getenv("CONSILIUM_SEED"), "1")); err != nil {
		panic(err)
	}
}

// Check is rapid.Check, and tells the gate that rapid draws only a fifth of its cases under -short.
func Check(t *testing.T, property func(*rapid.T)) {
	t.Helper()
	long.Short(t)
	rapid.Check(t, property)
}
