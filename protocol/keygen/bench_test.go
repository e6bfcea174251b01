package keygen

import (
	"fmt"
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol/protocoltest/interactivetest"
)

// BenchmarkCeremony runs a whole ceremony, with all parties in one process. The number of candidates is random, but the same for
// the same seed. Compare the time per candidate.
func BenchmarkCeremony(b *testing.B) {
	for _, c := range []struct{ n, bits int }{{3, 1024}, {10, 1024}, {3, 2048}, {3, 3072}} {
		b.Run(fmt.Sprintf("n=%d/bits=%d", c.n, c.bits), func(b *testing.B) {
			for b.Loop() {
				p := newParties(c.n, c.n/2+1, c.bits, 1, func(_ int, c *Config) { c.Candidates = DefaultCandidates })
				report := interactivetest.Run(interactivetest.Options{}, p.programs...)
				require.NoError(b, report.Err())
				b.ReportMetric(float64(p.results[1].Products), "products")
				b.ReportMetric(float64(p.results[1].Tested), "tested")
				b.ReportMetric(float64(report.Sent[1])/1e6, "MB-sent/party")
				b.ReportMetric(float64(report.Rounds), "rounds")
			}
		})
	}
}
