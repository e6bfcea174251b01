package trainer

import (
	"bytes"
	"fmt"
	"runtime"
	"testing"

	"consilium/internal/base/cores"
	"consilium/internal/test/long"
)

func TestALargeStepHasTheSameBitsOnAnyNumberOfCores(t *testing.T) {
	long.SkipIfShort(t)
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))

	tensors := mixedTensors().Tensors
	for i := range 4 {
		tensors = append(tensors, Tensor{Name: fmt.Sprint("w", i), DType: "F32", Shape: []int{cores.Values / 4}})
	}
	for name, settings := range map[string]Settings{"adam": {Optimiser: Adam}, "8 bits": {Bits: 8}, "clipped": {Range: 0.001}} {
		var states [][]byte
		for _, procs := range []int{1, 4} {
			runtime.GOMAXPROCS(procs)
			f := newFederation(t, settings, &Bundle{Tensors: tensors})
			for range 3 {
				f.round(moving(0.01))
			}
			states = append(states, f.state)
		}
		if !bytes.Equal(states[0], states[1]) {
			t.Errorf("%s: one core and four reach different states", name)
		}
	}
}
