package archtest

import (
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

// handlerMethods are the methods of a libp2p host, and of its multiplexer, that register a stream handler.
var handlerMethods = []string{"SetStreamHandler", "SetStreamHandlerMatch", "AddHandler", "AddHandlerWithFunc"}

// Every stream handler names its audience to streams.Handle. A wrapper of a host may pass on the handlers of libp2p's own protocols.
func TestHandlersAreRegisteredWithAnAudience(t *testing.T) {
	root := module.Root(t)
	for file := range shippedImports(t, root) {
		if path.Dir(file) == "node/streams" || strings.HasPrefix(file, "model/") { // which may import no network
			continue
		}
		f, err := parser.ParseFile(token.NewFileSet(), filepath.Join(root, file), nil, parser.SkipObjectResolution)
		require.NoError(t, err)

		ast.Inspect(f, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				isWrapper := n.Recv != nil && slices.Contains(handlerMethods, n.Name.Name)
				return !isWrapper
			case *ast.SelectorExpr:
				if slices.Contains(handlerMethods, n.Sel.Name) {
					t.Errorf("%s uses %s: register the handler with streams.Handle, which takes its audience", file, n.Sel.Name)
				}
			}
			return true
		})
	}
}
