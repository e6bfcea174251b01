package ckks

import (
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"testing"
	"time"

	"consilium/internal/base/processor"
)

const (
	hospitals = 4
	resNet18  = 11_181_642 // weights
)

// A method prepares the sum of four copies of an update, whose values are below 1 in magnitude. The function that it returns does
// one hospital's work: it encrypts, adds the four ciphertexts, and decrypts.
type method func(tb testing.TB, update []float64) (run func() outcome)

// outcome is the result of a method.
type outcome struct {
	sum   []float64
	took  time.Duration // processor time
	bytes int           // of one encrypted update
}

var methods = []struct {
	name    string
	prepare method
}{
	{"hybrid", threshold{hybrid: true, bits: 2048}.prepare},
	{"hybrid-3072", threshold{hybrid: true, bits: 3072}.prepare},
	{"ckks", peer{}.prepare},
	{"ckks-one-prime", peer{onePrime: true}.prepare},
	{"ckks-coefficients", peer{onePrime: true, coefficients: true}.prepare},
}

// BenchmarkSum reports the processor time of one hospital, without a network. Plain Paillier is linear in the values, and is measured
// on few of them.
func BenchmarkSum(b *testing.B) {
	b.Run("values=8192/plain", func(b *testing.B) { measure(b, threshold{bits: 2048}.prepare, 8192) })
	for _, values := range []int{1_000_000, resNet18} {
		for _, m := range methods {
			b.Run(fmt.Sprintf("values=%d/%s", values, m.name), func(b *testing.B) { measure(b, m.prepare, values) })
		}
	}
}

func measure(b *testing.B, prepare method, values int) {
	random := rand.New(rand.NewPCG(1, 2))
	update := make([]float64, values)
	for i := range update {
		update[i] = 2*random.Float64() - 1
	}

	run := prepare(b, update)
	var took time.Duration
	var last outcome
	for b.Loop() {
		runtime.GC()
		last = run()
		took += last.took
	}

	for i, x := range update {
		if !(math.Abs(last.sum[i]-hospitals*x) <= 1e-6) {
			b.Fatalf("sum %d is %v, want %v", i, last.sum[i], hospitals*x)
		}
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(took.Seconds()/float64(b.N), "cpu-s")
	b.ReportMetric(float64(last.bytes)/1e6, "MB")
}

// timed returns the processor time of work.
func timed(work func()) time.Duration {
	before := processor.Time()
	work()
	return processor.Time() - before
}
