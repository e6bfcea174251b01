package mentions

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"slices"
	"strings"
)

// LongOnly is a pseudo-name, which every declaration in a file with the build constraint long is taken to use.
const LongOnly = "//go:build long"

// Folder maps each name that a folder's test files declare to the names that its declarations mention.
type Folder map[string][]string

// ReadFolders reads the test files of a module.
func ReadFolders(module fs.FS) (map[string]Folder, error) {
	folders := map[string]Folder{}
	err := fs.WalkDir(module, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		// A folder with a go.mod of its own is another module.
		if _, err := fs.Stat(module, path.Join(name, "go.mod")); name != "." && err == nil || entry.Name() == "testdata" {
			return fs.SkipDir
		}
		if !strings.HasSuffix(name, "_test.go") {
			return nil
		}

		source, err := fs.ReadFile(module, name)
		if err != nil {
			return err
		}
		if folders[path.Dir(name)] == nil {
			folders[path.Dir(name)] = Folder{}
		}
		return folders[path.Dir(name)].addFile(name, string(source))
	})
	return folders, err
}

func (f Folder) addFile(name, source string) error {
	file, err := parser.ParseFile(token.NewFileSet(), name, source, parser.SkipObjectResolution)
	if err != nil {
		return err
	}

	declare := func(name *ast.Ident, declaration ast.Node) {
		f[name.Name] = append(f[name.Name], mentioned(declaration)...)
		if strings.HasPrefix(source, LongOnly) {
			f[name.Name] = append(f[name.Name], LongOnly)
		}
	}
	ast.Inspect(file, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.FuncDecl:
			declare(node.Name, node)
			return false
		case *ast.ValueSpec:
			for _, name := range node.Names {
				declare(name, node)
			}
			return false
		}
		return true
	})
	return nil
}

// mentioned returns the identifiers in a declaration, its selectors as "x.Name", and its literals as they are written.
func mentioned(declaration ast.Node) (names []string) {
	for node := range ast.Preorder(declaration) {
		switch node := node.(type) {
		case *ast.Ident:
			names = append(names, node.Name)
		case *ast.BasicLit:
			names = append(names, node.Value)
		case *ast.SelectorExpr:
			if x, ok := node.X.(*ast.Ident); ok {
				names = append(names, x.Name+"."+node.Sel.Name)
			}
		}
	}
	return names
}

// TestsUsing returns the tests that mention one of the names, directly or through other declarations.
func (f Folder) TestsUsing(names []string) (tests []string) {
	reached := map[string]bool{}
	for _, name := range names {
		reached[name] = true
	}

	for grown := true; grown; {
		grown = false
		for name, used := range f {
			if reached[name] || !slices.ContainsFunc(used, func(other string) bool { return reached[other] }) {
				continue
			}
			reached[name] = true
			grown = true
			if strings.HasPrefix(name, "Test") && name != "TestMain" {
				tests = append(tests, name)
			}
		}
	}

	slices.Sort(tests)
	return tests
}
