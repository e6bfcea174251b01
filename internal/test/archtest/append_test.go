package archtest

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/test/module"
	"consilium/internal/test/require"
)

func TestTheNodeAppendsOnlyThroughDurable(t *testing.T) {
	root := module.Root(t)
	for file := range shippedImports(t, root) {
		if within(file, "internal/base/durable") || within(file, "internal/test") || within(file, "testnet") {
			continue
		}

		text, err := os.ReadFile(filepath.Join(root, file))
		require.NoError(t, err)
		if bytes.Contains(text, []byte("O_APPEND")) {
			t.Errorf("%s appends to a file by itself: use durable.Append, which cuts a failed write off", file)
		}
	}
}
