package archtest

import (
	"path"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/module"
)

// layers lists the subjects from the top down. A subject may import itself and any lower layer.
var layers = [][]string{
	{"cmd", "examples"},
	{"testnet"},
	{"node"},
	{"protocol"},
	{"model", "sharing", "paillier", "clients"},
	{"base"},
}

// testHelpers are the folders that only tests and other helpers use. They alone may import internal/test.
var testHelpers = []string{"internal/test", "node/nodetest", "node/trainer/trainertest"}

// subjectOf returns the subject of the package in dir.
func subjectOf(dir string) string {
	subject, _, _ := strings.Cut(strings.TrimPrefix(dir, "internal/"), "/")
	return subject
}

// depthOf returns the index in layers of the package in dir, or -1.
func depthOf(dir string) int {
	return slices.IndexFunc(layers, func(layer []string) bool { return slices.Contains(layer, subjectOf(dir)) })
}

func mayImport(dir, target string) bool {
	if within(target, "internal/test") {
		return slices.ContainsFunc(testHelpers, func(helper string) bool { return within(dir, helper) })
	}
	return subjectOf(dir) == subjectOf(target) || depthOf(dir) < depthOf(target)
}

func TestImportsPointDown(t *testing.T) {
	for file, imports := range shippedImports(t, module.Root(t)) {
		dir := path.Dir(file)
		if depthOf(dir) < 0 && !within(dir, "internal/test") {
			t.Errorf("%s belongs to no layer: move its package to one of %v", file, layers)
		}

		for _, imported := range imports {
			if target, ours := strings.CutPrefix(imported, "consilium/"); ours && !mayImport(dir, target) {
				t.Errorf("%s imports %s, which is not below it in %v", file, imported, layers)
			}
		}
	}
}
