package nodetest

import (
	"os"
	"testing"

	"consilium/internal/base/durable"
	"consilium/internal/test/long"

	"go.uber.org/goleak"
)

// Sample returns one of a test's cases, chosen by the run's seed, or all of them in a long run.
func Sample[T any](t testing.TB, cases ...T) []T {
	t.Helper()
	if long.Run() {
		return cases
	}
	i := int(long.Seed(t) % uint64(len(cases)))
	return cases[i : i+1]
}

// Main is the TestMain of a package that opens hospitals: no goroutine may be left, and none dials through the machine's proxy.
func Main(m *testing.M) {
	// The tests mostly wait, so several run at a time, and only long runs sync their files.
	long.PrepareNodes()
	if dir := memoryDir(); dir != "" && durable.SkipFlush && os.Getenv("TMPDIR") == "" {
		_ = os.Setenv("TMPDIR", dir) // a journalling file system takes a tenth of the tests' processor time
	}
	_ = os.Unsetenv("HTTPS_PROXY")
	_ = os.Unsetenv("https_proxy")

	goleak.VerifyTestMain(m,
		goleak.IgnoreTopFunction("github.com/libp2p/go-libp2p-pubsub/timecache.background"), // ends with its context, a moment later
		goleak.IgnoreTopFunction("go.opencensus.io/stats/view.(*worker).start"))
}
