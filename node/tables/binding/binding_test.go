package binding

import (
	"testing"

	"consilium/internal/test/require"
	"consilium/node/identity"
	"consilium/protocol"
)

func TestBindingsOfOneSnapshotDifferBetweenStudiesAndHospitals(t *testing.T) {
	seen := map[Binding]bool{}
	for range 2 {
		id, err := identity.Generate(t.TempDir())
		require.NoError(t, err)
		for _, study := range []protocol.Hash{{1}, {2}} {
			seen[newKey(id, study).bind([]byte("snapshot"))] = true
		}
	}
	if len(seen) != 4 {
		t.Errorf("%d of 4 bindings differ", len(seen))
	}
}
