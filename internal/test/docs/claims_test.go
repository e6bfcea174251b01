package docs

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/mentions"
	"consilium/internal/test/require"
)

var testName = regexp.MustCompile(`\bTest[A-Z]\w+`)

// Claims and their tests stand in docs/design/claims.md, or among the invariants of docs/design/protocol.md, and each test exists.
func TestClaimsHaveTests(t *testing.T) {
	code := testsOfProject(t)
	for file, text := range written(t) {
		names := testName.FindAllString(text, -1)
		if page := filepath.Base(file); page != "claims.md" && page != "protocol.md" && len(names) > 0 {
			t.Errorf("%s names %s: tests stand in docs/design/claims.md", file, names[0])
		}
		for _, name := range names {
			if !code[name] {
				t.Errorf("%s names %s, which is no test", file, name)
			}
		}
	}
}

var claimedTest = regexp.MustCompile("`(Test\\w+)`(†?)")

// Exactly those tests of docs/design/claims.md have a dagger which `go test ./...` leaves out, at least on a machine with nothing but Go.
func TestClaimsMarkTestsThatDoNotRunByDefault(t *testing.T) {
	folders, err := mentions.ReadFolders(os.DirFS(root))
	require.NoError(t, err)

	causes := []string{
		mentions.LongOnly, "long.SkipUnlessLong", "long.SkipUnlessSlow", "long.SkipUnlessInterpreters", "long.Torch",
		`"CONSILIUM_PYTHON"`, `"python3"`,
	}
	runs := map[string]bool{}
	for _, folder := range folders {
		leftOut := folder.TestsUsing(causes)
		for name := range folder {
			runs[name] = runs[name] || !slices.Contains(leftOut, name)
		}
	}

	for _, m := range claimedTest.FindAllStringSubmatch(read(t, filepath.Join(root, "docs", "design", "claims.md")), -1) {
		name := m[1]
		marked := m[2] != ""
		switch {
		case marked && runs[name]:
			t.Errorf("docs/design/claims.md: `go test ./...` runs %s: remove its †", name)
		case !marked && !runs[name]:
			t.Errorf("docs/design/claims.md: `go test ./...` leaves out %s: write † after it", name)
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
