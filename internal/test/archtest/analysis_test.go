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

const analysisRoot = "model/analysis"

// analysisLayers lists the packages of model/analysis from the bottom up. Each may import only those before it.
var analysisLayers = []string{
	"num", "result", "engine", "rcall", "design", "fit",
	"describe", "glm", "survival", "cox", "mpc", "adaptive", "nnet", "impute", "adjust", "dp",
	"analysis",
}

// analysisFiles returns the shipped files of those packages, with their imports.
func analysisFiles(t *testing.T) map[string][]string {
	t.Helper()

	files := shippedImports(t, module.Root(t))
	for file := range files {
		if !within(file, analysisRoot) {
			delete(files, file)
		}
	}
	if len(files) < len(analysisLayers) {
		t.Fatalf("only %d files in %s", len(files), analysisRoot)
	}

	return files
}

func TestAnalysisImportsPointDown(t *testing.T) {
	for file, imports := range analysisFiles(t) {
		layer := slices.Index(analysisLayers, path.Base(path.Dir(file)))
		if layer < 0 {
			t.Errorf("%s is in no layer: add its package to analysisLayers and to docs/design/architecture.md", file)
			continue
		}

		for _, imported := range imports {
			if within(imported, "consilium/"+analysisRoot) && slices.Index(analysisLayers, path.Base(imported)) >= layer {
				t.Errorf("%s imports %s, which is above it", file, imported)
			}
		}
	}
}

// A misspelt key would read as a sum that has not been taken yet, so keys of the state are constants.
func TestStateKeysAreDeclared(t *testing.T) {
	set := token.NewFileSet()
	for file := range analysisFiles(t) {
		f, err := parser.ParseFile(set, filepath.Join(module.Root(t), file), nil, parser.SkipObjectResolution)
		require.NoError(t, err)

		ast.Inspect(f, func(n ast.Node) bool {
			for _, key := range stateKeys(n) {
				if l, ok := key.(*ast.BasicLit); ok && l.Kind == token.STRING {
					t.Errorf("%s:%d: declare the key %s in keys.go", file, set.Position(l.Pos()).Line, l.Value)
				}
			}
			return true
		})
	}
}

// stateKeys returns the expressions that a node uses as keys of a state, as far as its syntax shows.
func stateKeys(n ast.Node) (keys []ast.Expr) {
	switch n := n.(type) {
	case *ast.CallExpr:
		if slices.Contains(strings.Fields("With Scalar Part Join Under Store StoreCounts"), typeName(n.Fun)) && len(n.Args) > 0 {
			return n.Args[:1]
		}
	case *ast.IndexExpr:
		if slices.Contains(strings.Fields("state known own next"), typeName(n.X)) {
			return []ast.Expr{n.Index}
		}
	case *ast.CompositeLit:
		for _, element := range n.Elts {
			if pair, ok := element.(*ast.KeyValueExpr); ok && (typeName(n.Type) == "State" || typeName(n.Type) == "Known") {
				keys = append(keys, pair.Key)
			}
		}
	}
	return keys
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
