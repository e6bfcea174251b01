// Command scaled lists the tests that do more in a long run, that draw their cases, or that are slow. Each line has a package and a
// pattern for `go test -run`. It is run in the module's root:
//
//	go run ./internal/test/scaled long|seeds|slow
//
// It follows names through the test files of each folder without resolving their types, so it may list a test too many.
package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"log"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
)

// longOnly is a pseudo-name, which every declaration in a file with the build constraint long is taken to use.
const longOnly = "//go:build long"

// causes are the names whose use makes a test depend on the kind of run.
var causes = map[string][]string{
	"long":  {"long.Run", "long.Seeds", "long.Some", "nodetest.Sample", longOnly},
	"seeds": {"long.Seed", "long.Seeds", "long.Some", "nodetest.Sample", "rapid.Check", "rapid.MakeCheck"},
	"slow":  {"long.SkipUnlessSlow"},
}

// uses maps each name that a folder's test files declare to the names that its declarations mention.
type uses map[string][]string

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 || causes[os.Args[1]] == nil {
		log.Fatal("usage: scaled long|seeds|slow")
	}

	folders, err := readFolders(os.DirFS("."))
	if err != nil {
		log.Fatal(err)
	}
	for _, folder := range slices.Sorted(maps.Keys(folders)) {
		if tests := folders[folder].testsUsing(causes[os.Args[1]]); len(tests) > 0 {
			fmt.Printf("./%s ^(%s)$\n", folder, strings.Join(tests, "|"))
		}
	}
}

// readFolders reads the test files of a module.
func readFolders(module fs.FS) (map[string]uses, error) {
	folders := map[string]uses{}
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
			folders[path.Dir(name)] = uses{}
		}
		return folders[path.Dir(name)].addFile(name, string(source))
	})
	return folders, err
}

func (u uses) addFile(name, source string) error {
	file, err := parser.ParseFile(token.NewFileSet(), name, source, parser.SkipObjectResolution)
	if err != nil {
		return err
	}

	declare := func(name *ast.Ident, declaration ast.Node) {
		u[name.Name] = append(u[name.Name], mentioned(declaration)...)
		if strings.HasPrefix(source, longOnly) {
			u[name.Name] = append(u[name.Name], longOnly)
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

// mentioned returns the identifiers in a declaration, and its selectors as "x.Name".
func mentioned(declaration ast.Node) (names []string) {
	for node := range ast.Preorder(declaration) {
		switch node := node.(type) {
		case *ast.Ident:
			names = append(names, node.Name)
		case *ast.SelectorExpr:
			if x, ok := node.X.(*ast.Ident); ok {
				names = append(names, x.Name+"."+node.Sel.Name)
			}
		}
	}
	return names
}

// testsUsing returns the tests that mention one of the names, directly or through other declarations.
func (u uses) testsUsing(names []string) (tests []string) {
	reached := map[string]bool{}
	for _, name := range names {
		reached[name] = true
	}

	for grown := true; grown; {
		grown = false
		for name, used := range u {
			if reached[name] || !slices.ContainsFunc(used, func(other string) bool { return reached[other] }) {
				continue
			}
			reached[name], grown = true, true
			if strings.HasPrefix(name, "Test") && name != "TestMain" {
				tests = append(tests, name)
			}
		}
	}

	slices.Sort(tests)
	return tests
}
