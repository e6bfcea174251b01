package long

import (
	"flag"
	"iter"
	"math/rand/v2"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"testing"

	"consilium/internal/base/durable"
)

// Run reports whether the environment variable CONSILIUM_LONG is 1, or "sampled".
func Run() bool { return os.Getenv("CONSILIUM_LONG") == "1" || IsSampled() }

// Seed returns the seed of a randomised test: 1, so that it is reproducible, or a fresh one with CONSILIUM_SEEDS=new. A test that fails
// logs it, and CONSILIUM_SEED=NUMBER repeats it.
func Seed(t testing.TB) uint64 {
	t.Helper()
	seed := uint64(1)
	if os.Getenv("CONSILIUM_SEEDS") == "new" {
		seed = rand.Uint64N(1 << 32)
	}
	if text := os.Getenv("CONSILIUM_SEED"); text != "" {
		var err error
		if seed, err = strconv.ParseUint(text, 10, 64); err != nil {
			t.Fatalf("CONSILIUM_SEED: %v", err)
		}
	}
	t.Logf("CONSILIUM_SEED=%d", seed)
	return seed
}

// IsFresh reports whether [Seed] departs from the fixed seed.
func IsFresh() bool {
	return os.Getenv("CONSILIUM_SEEDS") == "new" || os.Getenv("CONSILIUM_SEED") != ""
}

// Tolerance returns the limit of a random error that has no bound. The fixed seeds are held to its usual size. Fresh seeds would exceed
// that now and then by chance, so they are held to a limit beyond the worst case that docs/design/claims.md reports.
func Tolerance(usual, extreme float64) float64 {
	if IsFresh() {
		return extreme
	}
	return usual
}

// Seeds yields consecutive seeds from [Seed] on: few of them, or all in a long run, as a test needs that judges a statistic over them.
func Seeds(t testing.TB, few, all int) iter.Seq[uint64] {
	t.Helper()
	if Run() {
		return Search(t, all)
	}
	return Search(t, few)
}

// Search yields count consecutive seeds from [Seed] on, for a search for failures of secrecy or agreement. A long run plays no more:
// the step seeds repeats the search with fresh ones for as long as it has time.
func Search(t testing.TB, count int) iter.Seq[uint64] {
	t.Helper()
	first := Seed(t)
	return func(yield func(uint64) bool) {
		for i := range uint64(count) {
			if !yield(first + i) {
				return
			}
		}
	}
}

// Some returns a function that samples the cases of a test: it is true for one call in every, with an offset that the seed chooses, and
// always in a long run. every should be prime, so that it does not fall in step with nested loops.
func Some(t testing.TB, every uint64) (takes func() bool) {
	t.Helper()
	if Run() {
		every = 1
	}
	return oneIn(t, every)
}

func oneIn(t testing.TB, every uint64) func() bool {
	t.Helper()
	number := Seed(t)
	return func() bool { number++; return number%every == 0 }
}

// PrepareNodes is called by the TestMain of a package that runs nodes in its own process. Such tests mostly wait, so at least four
// run at a time unless -parallel says otherwise. Only long runs and benchmarks wait for the disk.
func PrepareNodes() {
	if err := flag.Set("test.parallel", strconv.Itoa(max(4, runtime.GOMAXPROCS(0)))); err != nil {
		panic(err)
	}
	durable.SkipFlush = isQuick()
	RelaxGC()
}

// RelaxGC is called by the TestMain of a package whose tests allocate much. Their heaps are small, so at the default pace the garbage
// collector takes a fifth of their time. It sets GOGC, so that child processes follow, except in long runs and benchmarks.
func RelaxGC() {
	if !isQuick() || os.Getenv("GOGC") != "" {
		return
	}
	const percent = 800
	debug.SetGCPercent(percent)
	if err := os.Setenv("GOGC", strconv.Itoa(percent)); err != nil {
		panic(err)
	}
}

// isQuick reports whether this is neither a long run nor a benchmark. It reads the arguments itself, because a test binary that plays
// a program must not parse them as a test's flags.
func isQuick() bool {
	return !Run() && !slices.ContainsFunc(os.Args, func(arg string) bool { return strings.HasPrefix(arg, "-test.bench") })
}
