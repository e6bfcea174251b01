package headroom

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"testing"
)

func percent() int {
	sample := []metrics.Sample{{Name: "/gc/gogc:percent"}}
	metrics.Read(sample)
	return int(sample[0].Value.Uint64())
}

func TestOnlyASmallHeapGetsMoreRoom(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(77))
	defer SetPercent(0)
	await := func(when string, want int) {
		for collections := 0; percent() != want; collections++ {
			if collections == 10_000 {
				t.Fatalf("%s the heap may grow by %d %%, want %d %%", when, percent(), want)
			}
			runtime.GC()
		}
	}

	release := Reserve()
	await("in a process with its own setting", 77)
	SetPercent(54)
	await("while it is small", 400)

	model := make([]byte, 40<<20)
	await("with a large model", 54)
	runtime.KeepAlive(model)
	await("without that model", 400)

	release()
	await("after the release", 54)
}
