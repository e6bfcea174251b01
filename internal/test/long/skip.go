package long

import (
	"os"
	"os/exec"
	"testing"
)

// The keys of the attributes by which a test tells the gate what it has left out.
const (
	Deferred = "deferred" // the step test must run it again
	Excused  = "excused"  // its skip does not make the gate incomplete
)

// Short is testing.Short for a test that does less under -short. The gate then runs it again in full.
func Short(t testing.TB) bool {
	if testing.Short() {
		t.Attr(Deferred, "true")
	}
	return testing.Short()
}

// SkipIfShort leaves a test out of `go test -short`. It is for tests that start processes, wait for real nodes, or compute for
// more than a fraction of a second.
func SkipIfShort(t testing.TB) {
	t.Helper()
	if testing.Short() {
		skipAs(t, Deferred, "too slow for -short")
	}
}

// SkipIfShortUnlessRacing is [SkipIfShort] for a test whose goroutines share state. The gate's step concurrent, which sets CONSILIUM_RACE
// to 1, still runs its short form under the race detector.
func SkipIfShortUnlessRacing(t testing.TB) {
	t.Helper()
	if os.Getenv("CONSILIUM_RACE") != "1" {
		SkipIfShort(t)
	}
}

// SkipUnlessSlow skips a test that takes several seconds of processor time and has no useful sample, unless CONSILIUM_SLOW is 1.
func SkipUnlessSlow(t testing.TB) {
	t.Helper()
	if os.Getenv("CONSILIUM_SLOW") != "1" && !Run() {
		skipAs(t, Deferred, "slow: CONSILIUM_SLOW=1 runs it")
	}
}

// SkipUnlessInterpreters skips a test that spends seconds in PyTorch or R, unless CONSILIUM_INTERPRETERS is 1.
func SkipUnlessInterpreters(t testing.TB) {
	t.Helper()
	if os.Getenv("CONSILIUM_INTERPRETERS") != "1" {
		skipAs(t, Deferred, "needs Python or R: CONSILIUM_INTERPRETERS=1 runs it")
	}
}

// SkipUnlessLong leaves a test to long runs.
func SkipUnlessLong(t testing.TB) {
	t.Helper()
	if !Run() {
		skipAs(t, Excused, "long: CONSILIUM_LONG=1 runs it")
	}
}

// SkipInapplicable skips a test that no installation would let run: it needs another processor, or its case cannot arise.
func SkipInapplicable(t testing.TB, reason string) {
	t.Helper()
	skipAs(t, Excused, reason)
}

// skipAs skips a test with an attribute, which go test reports even from within a synctest bubble, where it does not report the skip.
func skipAs(t testing.TB, key, reason string) {
	t.Helper()
	t.Attr(key, "true")
	t.Skip(reason)
}

// Torch returns a Python interpreter with PyTorch: the one that CONSILIUM_PYTHON names or, as [SkipUnlessInterpreters] allows, Debian's or
// the one on the PATH. Without one it skips the test.
func Torch(t testing.TB) string {
	t.Helper()
	if python := os.Getenv("CONSILIUM_PYTHON"); python != "" {
		return python
	}
	SkipUnlessInterpreters(t)

	for _, python := range []string{"/usr/bin/python3", "python3"} {
		if exec.Command(python, "-c", "import importlib.util as u; u.find_spec('torch').name").Run() == nil {
			return python
		}
	}
	t.Skip("no Python with torch here: CONSILIUM_PYTHON may name one")
	return ""
}
