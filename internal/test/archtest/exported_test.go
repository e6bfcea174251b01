package archtest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/golden"
	"consilium/internal/test/module"
	"consilium/internal/test/require"
)

const exportedFile = "testdata/exported.txt"

// Every exported name outside internal/ is a promise to all later releases, so adding one is a decision that shows in the diff
// of testdata/exported.txt. Whether the released names keep their types is checked by testnet/released/names.sh.
func TestExportedNamesAreListed(t *testing.T) {
	root := module.Root(t)
	found := map[string]bool{}
	for file := range shippedImports(t, root) {
		if strings.Contains("/"+file, "/internal/") {
			continue
		}

		f, err := parser.ParseFile(token.NewFileSet(), filepath.Join(root, file), nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		if f.Name.Name == "main" {
			continue
		}
		for _, name := range exportedNames(f) {
			found[path.Dir(file)+"."+name] = true
		}
	}

	names := slices.Sorted(maps.Keys(found))
	if golden.Update() {
		golden.Compare(t, exportedFile, strings.Join(names, "\n")+"\n")
	}

	text, err := os.ReadFile(exportedFile)
	require.NoError(t, err)
	for _, name := range strings.Fields(string(text)) {
		if !found[name] {
			t.Errorf("%s is gone: if it was released, keep it in the package's deprecated.go", name)
		}
		delete(found, name)
	}
	for _, name := range slices.Sorted(maps.Keys(found)) {
		t.Errorf("%s is new: unexport it, move it under internal/, or promise it with `go test ./internal/test/archtest -update`", name)
	}
}

// exportedNames returns the exported declarations of a file, with the fields and methods of its exported types as Type.Member.
func exportedNames(f *ast.File) (names []string) {
	add := func(parts ...string) {
		if !slices.ContainsFunc(parts, func(part string) bool { return !token.IsExported(part) }) {
			names = append(names, strings.Join(parts, "."))
		}
	}

	for _, decl := range f.Decls {
		switch decl := decl.(type) {
		case *ast.FuncDecl:
			if decl.Recv == nil {
				add(decl.Name.Name)
			} else {
				add(typeName(decl.Recv.List[0].Type), decl.Name.Name)
			}
		case *ast.GenDecl:
			for _, spec := range decl.Specs {
				switch spec := spec.(type) {
				case *ast.ValueSpec:
					for _, name := range spec.Names {
						add(name.Name)
					}
				case *ast.TypeSpec:
					add(spec.Name.Name)
					for _, member := range members(spec.Type) {
						add(spec.Name.Name, member)
					}
				}
			}
		}
	}
	return names
}

// members returns the names of a struct's fields or an interface's methods, and of the types that either embeds.
func members(e ast.Expr) (names []string) {
	var list []*ast.Field
	switch e := e.(type) {
	case *ast.StructType:
		list = e.Fields.List
	case *ast.InterfaceType:
		list = e.Methods.List
	}

	for _, field := range list {
		if field.Names == nil {
			names = append(names, typeName(field.Type))
		}
		for _, name := range field.Names {
			names = append(names, name.Name)
		}
	}
	return names
}

// typeName returns the name of a type without its pointer, package and type arguments.
func typeName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.StarExpr:
		return typeName(e.X)
	case *ast.SelectorExpr:
		return e.Sel.Name
	case *ast.IndexExpr:
		return typeName(e.X)
	case *ast.IndexListExpr:
		return typeName(e.X)
	}
	return ""
}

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
			deprecated[path.Dir(file)] = exportedNames(parse(file))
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
