package blob

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func TestOnlyTheNamedContentIsStored(t *testing.T) {
	source := filepath.Join(t.TempDir(), "w.pt")
	home := t.TempDir()
	require.NoError(t, os.WriteFile(source, []byte("weights"), 0o600))
	r, err := Describe("w.pt", source)
	require.NoError(t, err)

	for _, wrong := range []string{"", "weight", "Weights"} {
		if err := r.Store(home, strings.NewReader(wrong)); !errors.Is(err, ErrDiffers) {
			t.Errorf("%q: %v, want %v", wrong, err, ErrDiffers)
		}
	}
	if left, _ := os.ReadDir(filepath.Join(home, Folder)); len(left) > 0 || r.IsIn(home) {
		t.Errorf("refused content has left %v", left)
	}

	stream := strings.NewReader("weights, and what follows them")
	require.NoError(t, r.Store(home, stream))
	if !r.IsIn(home) || stream.Len() != len(", and what follows them") {
		t.Errorf("stored: %v, with %d bytes left in the stream", r.IsIn(home), stream.Len())
	}
}

func TestHashCannotNameAnotherPath(t *testing.T) {
	for _, r := range []Ref{{SHA256: "../identity.key"}, {SHA256: strings.Repeat("A", 64)}, {SHA256: strings.Repeat("a", 64), Size: -1}} {
		if r.Check() == nil {
			t.Errorf("%v passes", r)
		}
	}
}
