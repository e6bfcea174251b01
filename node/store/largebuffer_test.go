package store

import (
	"runtime/debug"
	"testing"
	"weak"
)

func TestALargeBufferIsMadeAfterItsPredecessorIsFreed(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // only Make collects

	for size, wantFreed := range map[int]bool{MinReusedBuffer - 1: false, MinReusedBuffer: true} {
		predecessor := weak.Make(&LargeBuffer[byte](size)[0])
		LargeBuffer[byte](size)

		if freed := predecessor.Value() == nil; freed != wantFreed {
			t.Errorf("%d bytes: freed is %v, want %v", size, freed, wantFreed)
		}
	}
}
