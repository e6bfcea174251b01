package protocoltest

import (
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol"
)

func options(n, f, c int, seed uint64) Options {
	t := protocol.Thresholds{Parties: n, Liars: f, Dropouts: c}
	return Options{
		Thresholds: t,
		Values:     3,
		Seed:       seed,
		Scheme:     protocol.SchemeShamir,
	}
}

func mustRun(t *testing.T, opt Options) Result {
	t.Helper()
	res, err := Run(opt)
	require.NoError(t, err)
	return res
}
