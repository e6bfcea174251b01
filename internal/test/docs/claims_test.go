package docs

import (
	"io/fs"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

var testName = regexp.MustCompile(`\bTest[A-Z]\w+`)

// Claims and their tests stand on one page, docs/claims.md, and each test exists.
func TestClaimsHaveTests(t *testing.T) {
	code := testsOfProject(t)
	for file, text := range written(t) {
		names := testName.FindAllString(text, -1)
		if filepath.Base(file) != "claims.md" && len(names) > 0 {
			t.Errorf("%s names %s: tests stand in docs/claims.md", file, names[0])
		}
		for _, name := range names {
			if !code[name] {
				t.Errorf("%s names %s, which is no test", file, name)
			}
		}
	}
}

var testFunction = regexp.MustCompile(`(?m)^func (Test\w+)\(`)

// testsOfProject are the names of all tests.
func testsOfProject(t *testing.T) map[string]bool {
	t.Helper()
	names := map[string]bool{}
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && strings.HasSuffix(path, "_test.go") {
			for _, m := range testFunction.FindAllStringSubmatch(read(t, path), -1) {
				names[m[1]] = true
			}
		}
		return err
	})
	require.NoError(t, err)
	return names
}
