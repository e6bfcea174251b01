package study

import (
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// TestProgramsChooseLikeTheFirstRelease: a training that release 0.1.0 has stored names no scheme, and must keep its own.
func TestProgramsChooseLikeTheFirstRelease(t *testing.T) {
	s, err := Parse([]byte("name = \"trial\"\nrounds = 2\n[program]\nfile = \"program.toml\"\n"), func(string) ([]byte, error) {
		return []byte("run = [\"train\"]\n[[tensor]]\nname = \"w\"\ndtype = \"F32\"\nshape = [10000]\n"), nil
	})
	require.NoError(t, err)
	th := protocol.Thresholds{Parties: 4, Dropouts: 1}
	_, err = s.Settle(th)
	require.NoError(t, err)
	today, err := scheme.Choose(th, 10_000, 1<<20, 0)
	require.NoError(t, err)
	if s.Scheme != protocol.SchemeMasked || today.Scheme != protocol.SchemeShamir {
		t.Errorf("a program's sums use %s; other studies of that size %s", s.Scheme, today.Scheme)
	}
}
