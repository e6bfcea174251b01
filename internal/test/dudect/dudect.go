package dudect

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// Measure times run on the secret that load has received before. It removes the slowest runs at several limits, and reports the
// largest |t|. load must copy every secret to the same place, since the place itself would make a difference.
func Measure[S any](b *testing.B, secret func(fixed bool) S, load func(S), run func()) {
	const variants = 64
	var secrets [2][variants]S
	for i := range variants {
		secrets[0][i] = secret(true)
		secrets[1][i] = secret(false)
	}

	var times [2][]float64
	for b.Loop() {
		choice := rand.IntN(2 * variants)
		class := choice % 2
		i := choice / 2
		load(secrets[class][i])
		start := time.Now()
		run()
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
