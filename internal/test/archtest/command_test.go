package archtest

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"path/filepath"
	"testing"

	"consilium/internal/test/module"
	"consilium/internal/test/require"
)

// No test can import package main, so it neither assembles a node nor changes a home by itself.
func TestTheCommandLeavesTheNodeAndTheHomeToItsPackages(t *testing.T) {
	belongsIn := map[string]string{
		"store.LockHome":       "home",
		"invitation.Update":    "home",
		"studyfiles.Erase":     "home",
		"studyfiles.RemoveAll": "home",
		"ipc.LockForTrial":     "home",
		"durable.Erase":        "home",
		"service.New":          "daemon",
		"joining.Open":         "daemon",
	}

	root := module.Root(t)
	for file := range shippedImports(t, root) {
		if path.Dir(file) != "cmd/hospital-node" {
			continue
		}
		f, err := parser.ParseFile(token.NewFileSet(), filepath.Join(root, file), nil, parser.SkipObjectResolution)
		require.NoError(t, err)

		for n := range ast.Preorder(f) {
			if selector, ok := n.(*ast.SelectorExpr); ok {
				if name := fmt.Sprint(selector.X, ".", selector.Sel); belongsIn[name] != "" {
					t.Errorf("%s uses %s: move that code to cmd/hospital-node/internal/%s", file, name, belongsIn[name])
				}
			}
		}
	}
}
