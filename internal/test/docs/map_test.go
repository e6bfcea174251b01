package docs

import (
	"io/fs"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

var (
	quoted   = regexp.MustCompile("`([^`]+)`")
	station  = regexp.MustCompile("(?m)^\\| `([a-z_/-]+\\.go)` \\| ([^|]+) \\|")
	codeName = regexp.MustCompile(`^(?:\w+\.)?(\w*[A-Z]\w*)$`) // exported, or of several words
	declared = regexp.MustCompile(`(?m)^(?:func (?:\([^)]*\) )?|type |var |const |\t)(\w+)`)
	inFile   = regexp.MustCompile("`(\\w+)` (?:in |\\()`([a-z_/-]+/[a-z_]+\\.go)`")
)

// TestTheMapLeadsToCode: the architecture and the files of a home name what is declared. Where a row begins with a file, it goes on with
// functions there.
func TestTheMapLeadsToCode(t *testing.T) {
	_, homeFiles, _ := strings.Cut(read(t, filepath.Join(root, "docs", "reference", "administration.md")), "## The files of a home")
	text := read(t, filepath.Join(root, "docs", "design", "architecture.md")) + homeFiles
	names := map[string]bool{}
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case strings.HasSuffix(path, ".go"):
			for _, m := range declared.FindAllStringSubmatch(read(t, path), -1) {
				names[m[1]] = true
			}
		}
		return nil
	})
	require.NoError(t, err)
	for _, m := range quoted.FindAllStringSubmatch(text, -1) {
		if name := codeName.FindStringSubmatch(m[1]); name != nil && !names[name[1]] {
			t.Errorf("docs/design/architecture.md or docs/reference/administration.md names %s, which is not declared", m[1])
		}
	}
	has := func(file, name string) {
		if !regexp.MustCompile(`(?m)^(func (\([^)]*\) )?|type |var |const )` + name + `\b`).MatchString(read(t, filepath.Join(root, file))) {
			t.Errorf("docs/design/architecture.md looks for %s in %s, where it is not: write there where it is", name, file)
		}
	}
	for _, m := range inFile.FindAllStringSubmatch(text, -1) {
		has(m[2], m[1])
	}
	for _, m := range station.FindAllStringSubmatch(text, -1) {
		for _, function := range quoted.FindAllStringSubmatch(m[2], -1) {
			has(m[1], function[1])
		}
	}
}

var methodLink = regexp.MustCompile("\\[`(\\w+)\\.(\\w+)`\\]\\(([a-z_/]+\\.go)\\)")

func TestTheReadmeLinksMethodsToTheirFiles(t *testing.T) {
	links := methodLink.FindAllStringSubmatch(read(t, filepath.Join(root, "README.md")), -1)
	if len(links) < 5 {
		t.Fatalf("the README links %d methods, want at least one for each of a round's five steps", len(links))
	}

	for _, m := range links {
		receiver, method, file := m[1], m[2], m[3]
		if !strings.Contains(read(t, filepath.Join(root, file)), receiver+") "+method+"(") {
			t.Errorf("the README links %s.%s to %s, which does not declare it", receiver, method, file)
		}
	}
}
