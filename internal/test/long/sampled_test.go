package long

import "testing"

func TestEachKindOfRunTakesItsShare(t *testing.T) {
	taken := func(takes func() bool) (count int) {
		for range 35 {
			if takes() {
				count++
			}
		}
		return count
	}

	for kind, want := range map[string][3]int{"": {5, 35, 1}, "sampled": {35, 7, 2}, "1": {35, 35, 3}} {
		t.Setenv("CONSILIUM_LONG", kind)
		if got := [3]int{taken(Some(t, 7)), taken(Thin(t, 5)), Size(1, 2, 3)}; got != want {
			t.Errorf("CONSILIUM_LONG=%s: Some, Thin and Size give %v, want %v", kind, got, want)
		}
	}
}
