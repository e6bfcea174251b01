package archtest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"

	"consilium/internal/module"
	"consilium/internal/require"
)

// What a person reads at a time.
const (
	maxLines   = 800 // of a file
	maxColumns = 140 // of a line, a tab as four

	releaseKits = "testnet/released" // programs written against releases, which stay as they are
)

func TestNothingIsTooLong(t *testing.T) {
	root := module.Root(t)
	err := filepath.WalkDir(root, func(name string, d fs.DirEntry, err error) error {
		rel, _ := filepath.Rel(root, name)
		rel = filepath.ToSlash(rel)
		if err != nil || d.IsDir() {
			if rel != "." && (strings.HasPrefix(d.Name(), ".") || rel == "tools" || rel == releaseKits) {
				return filepath.SkipDir
			}
			return err
		}
		if !strings.HasSuffix(rel, ".go") {
			return nil
		}
		return checkSizes(t, name, rel)
	})
	require.NoError(t, err)
}

func checkSizes(t *testing.T, name, rel string) error {
	set := token.NewFileSet()
	file, err := parser.ParseFile(set, name, nil, parser.ParseComments)
	if err != nil || ast.IsGenerated(file) {
		return err
	}

	if n := set.File(file.Pos()).LineCount(); n > maxLines {
		t.Errorf("%s has %d lines, at most %d", rel, n, maxLines)
	}
	checkColumns(t, name, rel, set, file)
	return nil
}

// checkColumns finds lines that are too long. Text between backquotes cannot be broken and does not count.
func checkColumns(t *testing.T, name, rel string, set *token.FileSet, file *ast.File) {
	text, err := os.ReadFile(name)
	require.NoError(t, err)
	raw := map[int]bool{}
	ast.Inspect(file, func(n ast.Node) bool {
		if l, ok := n.(*ast.BasicLit); ok && l.Value[0] == '`' {
			for i := set.Position(l.Pos()).Line; i <= set.Position(l.End()).Line; i++ {
				raw[i] = true
			}
		}
		return true
	})
	for i, line := range strings.Split(string(text), "\n") {
		if n := utf8.RuneCountInString(strings.ReplaceAll(line, "\t", "    ")); n > maxColumns && !raw[i+1] {
			t.Errorf("%s:%d has %d characters, at most %d", rel, i+1, n, maxColumns)
		}
	}
}
