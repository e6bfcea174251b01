package archtest

import (
	"bytes"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/module"
	"consilium/internal/require"
)

// maxTestnetLines limits package testnet without its tests. What needs no scenario belongs in a package under testnet/internal.
const maxTestnetLines = 6000

// testnetParts lists the packages under testnet/internal, each with those of them that it may import.
var testnetParts = map[string][]string{
	"input":     nil,
	"noisecost": nil,
	"page":      nil,
	"reference": nil,
	"rig":       {"input"},
	"sim":       {"input"},
	"cohort":    {"input", "rig"},
	"standing":  {"input", "rig", "cohort"},
}

func TestTestnetIsSmall(t *testing.T) {
	root, lines := module.Root(t), 0
	for file := range shippedImports(t, root) {
		if path.Dir(file) == "testnet" {
			text, err := os.ReadFile(filepath.Join(root, file))
			require.NoError(t, err)
			lines += bytes.Count(text, []byte("\n"))
		}
	}

	if lines > maxTestnetLines {
		t.Errorf("package testnet has %d lines, at most %d: move a subject to testnet/internal", lines, maxTestnetLines)
	}
}

func TestTestnetImportsPointInwards(t *testing.T) {
	for file, imports := range shippedImports(t, module.Root(t)) {
		part, ok := strings.CutPrefix(path.Dir(file), "testnet/internal/")
		if !ok {
			continue
		}
		allowed, known := testnetParts[part]
		if !known {
			t.Errorf("%s: list its package in testnetParts", file)
		}

		for _, imported := range imports {
			other := strings.TrimPrefix(imported, "consilium/testnet/internal/")
			if within(imported, "consilium/testnet") && !slices.Contains(allowed, other) {
				t.Errorf("%s imports %s: of the testnet it may use only %v", file, imported, allowed)
			}
		}
	}
}
