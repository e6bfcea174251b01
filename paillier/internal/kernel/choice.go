package kernel

import (
	"math"
	"sync"
	"time"
)

// A sample takes about a tenth of a millisecond, far less than a time slice, so that even on a busy machine most are not interrupted.
const (
	samples       = 16
	sampleSquares = 32 // numbers; a multiple of every kernel's lanes
)

// fmaOutrunsADX reports whether fma is the faster of the two on this processor, which must support both. It measures once.
var fmaOutrunsADX = sync.OnceValue(func() bool { return outruns(sampler(FMA), sampler(ADX)) })

// outruns reports whether a is at least as fast as b. It samples them in turns and compares their best times, because interruptions,
// cold caches and a vector unit that has to wake up can only lengthen a sample.
func outruns(a, b func() time.Duration) bool {
	var bestA, bestB time.Duration = math.MaxInt64, math.MaxInt64
	for range samples {
		bestA = min(bestA, a())
		bestB = min(bestB, b())
	}
	return bestA <= bestB
}

// sampler returns a function that times squarings of a public number, which make up most of an exponentiation.
func sampler(kernel string) func() time.Duration {
	m := newModulus(kernel, selfTestModulus())
	square := alignedWords(m.groupWords())
	scratch := alignedWords(m.core.scratch())

	return func() time.Duration {
		began := time.Now()
		for range sampleSquares / m.core.lanes() {
			m.core.square(square, m.rCubed, scratch)
		}
		return time.Since(began)
	}
}
