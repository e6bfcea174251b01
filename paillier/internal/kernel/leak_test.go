package kernel

import (
	"math"
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"consilium/internal/test/require"
)

// BenchmarkLeak searches for times that depend on secrets, as dudect does (Reparaz, Balasch and Verbauwhede 2017). Each operation
// runs on one fixed secret or on a random one, in random order. Welch's t says whether the two kinds of times have different
// means. |t| above 10 is a leak, and below 4.5 none was found. The benchmark removes the slowest runs at several limits, and
// reports the largest |t|.
//
// Two operations are controls. Same gets random secrets in both classes, so its |t| comes from the measurement alone. VarTime
// does leak, and shows that a leak is found.
//
//	go test -run '^$' -bench Leak -benchtime 20s ./paillier/internal/kernel
func BenchmarkLeak(b *testing.B) {
	for _, kernel := range Kernels() {
		for _, o := range leakOperations(b, kernel) {
			b.Run("kernel="+kernel+"/"+o.name, func(b *testing.B) { measureLeak(b, o) })
		}
	}
}

// leakOperation is timed in run, on the secret that load received before.
type leakOperation struct {
	name   string
	secret func(fixed bool) []byte
	load   func(secret []byte)
	run    func()
}

func leakOperations(b *testing.B, kernel string) []leakOperation {
	const bits, count, length, longLength = 512, 8, 16, 100 // of exponents in bytes; the long ones exceed N
	s := &stream{seed: "leak"}
	m := mustModulus(b, kernel, s.odd(bits))
	f, err := NewFixedBase(m, big.NewInt(3), 8*length, 5)
	require.NoError(b, err)
	dst := m.NewBatch(count)
	x := m.NewBatch(count)
	public := m.NewBatch(count)
	numbers := func(fixed bool) []byte {
		var data []byte
		for range count {
			value := big.NewInt(1)
			if !fixed {
				value = s.below(m.square)
			}
			data = append(data, value.FillBytes(make([]byte, m.NumberBytes()))...)
		}
		return data
	}
	require.NoError(b, public.SetBytes(numbers(false)))
	exponentsOf := func(length int) func(fixed bool) []byte {
		return func(fixed bool) []byte {
			if fixed {
				return make([]byte, count*length)
			}
			return s.bytes(count * length)
		}
	}
	exponents := exponentsOf(length)
	long := exponentsOf(longLength)
	data := make([]byte, len(numbers(true)))
	flat := make([]byte, count*longLength)
	var views, longViews, publicViews [][]byte
	for i := range count {
		views = append(views, flat[i*length:(i+1)*length])
		longViews = append(longViews, flat[i*longLength:(i+1)*longLength])
		publicViews = append(publicViews, s.bytes(length))
	}
	loadExponents := func(secret []byte) { copy(flat, secret) }
	variable := new(big.Int)
	operations := []leakOperation{
		{"ExpSecretExponent", exponents, loadExponents, func() { m.Exp(dst, public, views) }},
		{"ExpLongExponent", long, loadExponents, func() { m.Exp(dst, public, longViews) }},
		{"ExpSecretBase", numbers, func(secret []byte) { require.NoError(b, x.SetBytes(secret)) }, func() { m.Exp(dst, x, publicViews) }},
		{"FixedBase", exponents, loadExponents, func() { require.NoError(b, f.Exp(dst, views)) }},
		{"SetBytes", numbers, func(secret []byte) { copy(data, secret) }, func() { require.NoError(b, dst.SetBytes(data)) }},
		{"Bytes", numbers, func(secret []byte) { require.NoError(b, x.SetBytes(secret)) }, func() { x.Bytes() }},
		{"Same", func(bool) []byte { return numbers(false) }, func(secret []byte) { copy(data, secret) },
			func() { require.NoError(b, dst.SetBytes(data)) }},
		{"VarTime", exponents, func(secret []byte) {
			variable.SetBytes(secret[:length]).SetBit(variable, 8*length-1, 1)
		}, func() { m.ExpVarTime(dst, public, []*big.Int{variable}) }},
	}
	if _, ok := m.core.(halfCore); ok {
		operations = append(operations, leakOperation{"ExpModN", exponents, loadExponents, func() { m.expHalf(public, views[0]) }})
	}
	return operations
}

// measureLeak reports the largest |t|. It copies all secrets to the same place before the clock starts, since the place itself
// would make a difference.
func measureLeak(b *testing.B, o leakOperation) {
	const variants = 64
	var secrets [2][variants][]byte
	for i := range variants {
		secrets[0][i] = o.secret(true)
		secrets[1][i] = o.secret(false)
	}
	var times [2][]float64
	for b.Loop() {
		choice := rand.IntN(2 * variants)
		class := choice % 2
		i := choice / 2
		o.load(secrets[class][i])
		start := time.Now()
		o.run()
		times[class] = append(times[class], float64(time.Since(start)))
	}
	all := slices.Concat(times[0], times[1])
	slices.Sort(all)
	largest := 0.0
	for _, keep := range []float64{0.5, 0.75, 0.9, 0.95, 0.99, 1} {
		limit := all[int(keep*float64(len(all)-1))]
		largest = max(largest, math.Abs(welch(below(times[0], limit), below(times[1], limit))))
	}
	b.ReportMetric(largest, "|t|")
	b.ReportMetric(float64(len(all)), "runs")
}

func below(x []float64, limit float64) []float64 {
	return slices.DeleteFunc(slices.Clone(x), func(v float64) bool { return v > limit })
}

// welch returns the t statistic of two samples, 0 if there are too few.
func welch(x, y []float64) float64 {
	if len(x) < 2 || len(y) < 2 {
		return 0
	}
	meanX, errX := meanAndError(x)
	meanY, errY := meanAndError(y)
	if errX+errY == 0 {
		return 0
	}
	return (meanX - meanY) / math.Sqrt(errX+errY)
}

// meanAndError returns the mean and the square of its standard error.
func meanAndError(x []float64) (mean, squared float64) {
	for _, v := range x {
		mean += v / float64(len(x))
	}
	for _, v := range x {
		squared += (v - mean) * (v - mean)
	}
	return mean, squared / float64(len(x)-1) / float64(len(x))
}
