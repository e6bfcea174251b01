package kernel

import (
	"slices"
	"testing"
	"time"

	"consilium/internal/test/long"
)

// timings returns samples of these many microseconds, over and over.
func timings(microseconds ...time.Duration) func() time.Duration {
	calls := 0
	return func() time.Duration {
		calls++
		return microseconds[(calls-1)%len(microseconds)] * time.Microsecond
	}
}

func TestTheFasterKernelWinsUnderLoad(t *testing.T) {
	for name, c := range map[string]struct{ fast, slow []time.Duration }{
		"idle":                {[]time.Duration{78}, []time.Duration{169}},
		"close":               {[]time.Duration{95}, []time.Duration{100}},
		"slow to wake up":     {[]time.Duration{900, 400, 200, 78}, []time.Duration{169}},
		"usually interrupted": {[]time.Duration{4000, 9000, 4000, 4000, 80, 50000, 4000}, []time.Duration{169}},
		"the clock speeds up": {[]time.Duration{240, 240, 80, 80}, []time.Duration{300, 100, 100, 100}},
	} {
		if !outruns(timings(c.fast...), timings(c.slow...)) || outruns(timings(c.slow...), timings(c.fast...)) {
			t.Errorf("%s: the kernel with the samples %d was not preferred to the one with %d", name, c.fast, c.slow)
		}
	}
}

func TestTheMeasurementOrdersTheKernels(t *testing.T) {
	if names := Kernels(); !slices.Contains(names, FMA) || !slices.Contains(names, ADX) {
		long.SkipInapplicable(t, "this machine does not have both fma and adx")
	}
	defer func(measure func() bool) { fmaOutrunsADX = measure }(fmaOutrunsADX)

	for _, order := range [][2]string{{FMA, ADX}, {ADX, FMA}} {
		fast, slow := order[0], order[1]
		fmaOutrunsADX = func() bool { return fast == FMA }

		t.Setenv("CONSILIUM_KERNEL", "")
		if names := Kernels(); slices.Index(names, fast) > slices.Index(names, slow) {
			t.Errorf("%s is faster, but the order is %v", fast, names)
		}
		t.Setenv("CONSILIUM_KERNEL", slow)
		if names := Kernels(); names[0] != slow {
			t.Errorf("CONSILIUM_KERNEL=%s gives the order %v", slow, names)
		}
	}
}
