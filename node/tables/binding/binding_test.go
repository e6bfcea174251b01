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
			seen[newKey(id, study).bind([]byte("snapshot"), Note{})] = true
		}
	}
	if len(seen) != 4 {
		t.Errorf("%d of 4 bindings differ", len(seen))
	}
}

// Up to release 0.18.0 the MAC went on where the note is.
func TestANoteChangesNoBinding(t *testing.T) {
	k := key("secret")
	hash := k.mac("hash", []byte("snapshot"))
	stored := Binding(append(hash, k.mac("authenticate", hash)...))
	if now := k.bind([]byte("snapshot"), Note{1}); !k.isAuthentic(stored) || !k.isAuthentic(now) || stored.withoutNote() != now.withoutNote() {
		t.Errorf("%x conflicts with the stored %x", now, stored)
	}
}
