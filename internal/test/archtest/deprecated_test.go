package archtest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"path/filepath"
	"slices"
	"testing"

	"consilium/internal/test/module"
	"consilium/internal/test/require"
)

// The program itself uses no deprecated form. staticcheck finds such uses across packages; this finds those within one.
func TestDeprecatedFormsAreUnused(t *testing.T) {
	root := module.Root(t)
	files := shippedImports(t, root)
	parse := func(file string) *ast.File {
		f, err := parser.ParseFile(token.NewFileSet(), filepath.Join(root, file), nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		return f
	}

	deprecated := map[string][]string{} // by package
	for file := range files {
		if path.Base(file) == "deprecated.go" {
			deprecated[path.Dir(file)] = exportedFunctions(parse(file))
		}
	}

	for file := range files {
		names := deprecated[path.Dir(file)]
		if names == nil || path.Base(file) == "deprecated.go" {
			continue
		}
		ast.Inspect(parse(file), func(n ast.Node) bool {
			if call, ok := n.(*ast.CallExpr); ok {
				if name, ok := call.Fun.(*ast.Ident); ok && slices.Contains(names, name.Name) {
					t.Errorf("%s calls %s, which is deprecated", file, name.Name)
				}
			}
			return true
		})
	}
}

// exportedFunctions returns the names of a file's exported functions, without methods.
func exportedFunctions(f *ast.File) (names []string) {
	for _, decl := range f.Decls {
		if fn, ok := decl.(*ast.FuncDecl); ok && fn.Recv == nil && fn.Name.IsExported() {
			names = append(names, fn.Name.Name)
		}
	}
	return names
}
