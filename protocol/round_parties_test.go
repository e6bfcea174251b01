package protocol

import "testing"

func TestAllOfEverySize(t *testing.T) {
	var want Set
	for n := range MaxParties + 1 {
		if got := AllOf(n); got != want {
			t.Fatalf("AllOf(%d) = %v", n, got)
		}
		want.Add(Party(n + 1))
	}
}
