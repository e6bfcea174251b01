package archtest

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/module"
	"consilium/internal/test/require"
)

// commandParts are the packages below cmd/hospital-node/internal that define commands, or serve them alone. Each imports only those before it.
var commandParts = []string{"cli", "membercmd", "datacmd", "nodecmd", "modelcmd", "programcmd", "studycmd", "draft"}

// rankOf returns the index in commandParts of the package in dir, their number for package main, and otherwise -1.
func rankOf(dir string) int {
	if dir == "cmd/hospital-node" {
		return len(commandParts)
	}
	return slices.IndexFunc(commandParts, func(part string) bool { return dir == "cmd/hospital-node/internal/"+part })
}

func TestThePartsOfTheCommandImportOnlyEarlierOnes(t *testing.T) {
	for file, imports := range shippedImports(t, module.Root(t)) {
		rank := rankOf(path.Dir(file))
		for _, imported := range imports {
			if rankOf(strings.TrimPrefix(imported, "consilium/")) > rank {
				t.Errorf("%s imports %s, which does not come before it in commandParts", file, imported)
			}
			if strings.HasPrefix(imported, "github.com/spf13/cobra") && rank < 0 {
				t.Errorf("%s imports %s: only the packages in commandParts define commands", file, imported)
			}
		}
	}
}

// The tests of whole nodes run without a command line, so no command assembles a node or changes a home by itself.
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
		if rankOf(path.Dir(file)) < 0 {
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
