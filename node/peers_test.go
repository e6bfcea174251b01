package node_test

import (
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/long"
	"consilium/node"
	"consilium/node/nodetest"
)

// TestSharedDials: hospitals of one process that share their dials wait for each other, so that no handshake takes too long.
func TestSharedDials(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		f := nodetest.Honest(t, 3)
		defer f.Simulate().Close()
		dials := node.NewTurns(1, time.Hour)
		over, _ := dials.Take(t.Context())
		for i := range f.Homes {
			o := f.Options(i)
			o.Dials = dials
			defer listen(t, f, i, o).Close()
		}
		connected := func() (count int) {
			time.Sleep(time.Minute)
			for i := range f.Homes {
				count += len(f.Hospital(i).Connected())
			}
			return count
		}
		if got := connected(); got != 0 {
			t.Errorf("%d connections while no hospital may dial", got)
		}
		over()
		if got := connected(); got != 6 {
			t.Errorf("%d ends of connections among three hospitals", got)
		}
	})
}
