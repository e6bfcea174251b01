package archtest

import (
	"path"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/module"
)

// testnetParts lists the parts of package testnet, each with those of them that it may import.
var testnetParts = map[string][]string{
	"input":      nil,
	"forks":      nil,
	"rehearsal":  {"cohort"},
	"htmlreport": nil,
	"reference":  nil,
	"comparison": {"reference"},
	"rig":        {"input"},
	"sim":        {"input"},
	"cohort":     {"input"},
	"standing":   {"input", "rig", "cohort", "rehearsal"},
	"live":       {"rig", "reference", "comparison", "standing"},
	"scale":      {"rig"},

	"availability": nil,
	"sweep":        {"availability", "input", "reference", "rig"},
}

func TestTestnetImportsPointInwards(t *testing.T) {
	for file, imports := range shippedImports(t, module.Root(t)) {
		part, ok := strings.CutPrefix(path.Dir(file), "testnet/")
		if !ok || within(part, "poster") || within(part, "cases") || within(part, "promises") {
			continue
		}
		allowed, known := testnetParts[part]
		if !known {
			t.Errorf("%s: list its package in testnetParts", file)
		}

		for _, imported := range imports {
			other := strings.TrimPrefix(imported, "consilium/testnet/")
			if within(imported, "consilium/testnet") && !slices.Contains(allowed, other) {
				t.Errorf("%s imports %s: of the testnet it may use only %v", file, imported, allowed)
			}
		}
	}
}
