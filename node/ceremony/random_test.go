package ceremony

import (
	"crypto/rand"
	"testing"
)

func TestACeremonyDrawsFromTheSystem(t *testing.T) {
	homes, ids, r := hospitals(t)
	if random := open(t, homes[0], ids[0], r).Config(nil).Random; random != rand.Reader {
		t.Errorf("the ceremony draws from a %T, want crypto/rand.Reader", random)
	}
}
