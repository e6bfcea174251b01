package largebuffer

import (
	"runtime/debug"
	"testing"
	"weak"
)

func TestALargeBufferIsMadeAfterItsPredecessorIsFreed(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // only Make collects

	for size, wantFreed := range map[int]bool{MinReused - 1: false, MinReused: true} {
		predecessor := weak.Make(&Make[byte](size)[0])
		Make[byte](size)

		if freed := predecessor.Value() == nil; freed != wantFreed {
			t.Errorf("%d bytes: freed is %v, want %v", size, freed, wantFreed)
		}
	}
}
