package node_test

import (
	"math"
	"testing"
	"testing/synctest"
	"time"

	"consilium/node/nodetest"
)

func TestAJumpOfAClockAndItsCorrectionAreNoticed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := nodetest.Honest(t, 2)
		defer f.Simulate().Close()
		for i := range f.Homes {
			defer listen(t, f, i, f.Options(i)).Close()
		}
		time.Sleep(15 * time.Second)

		expect := func(i int, other string, want time.Duration) {
			t.Helper()
			if got, known := f.Hospital(i).Status().Clocks[other]; !known || !(math.Abs(got-want.Seconds()) <= 1) {
				t.Errorf("%s is %v s ahead, want %v", other, got, want)
			}
		}
		for _, ahead := range []time.Duration{2 * time.Hour, 0} {
			f.Hospital(0).SetClockAhead(ahead)
			expect(0, "h2", -ahead)
			time.Sleep(35 * time.Second)
			expect(0, "h2", -ahead)
			expect(1, "h1", ahead)
		}
	})
}
