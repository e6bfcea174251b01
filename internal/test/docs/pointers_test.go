package docs

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

var (
	// pointer matches a page with the heading that stands before or after it: “Heading” in docs/a.md, docs/a.md, "Heading" or docs/a.md#heading.
	pointer = regexp.MustCompile(`(?:\\?["“]([^"“”\n]+?)\\?["”] in (?:/\S+/)?)?` +
		`(docs/(?:[a-z]+/)?[a-z-]+\.md|SECURITY\.md)` +
		`(?:#([a-z0-9-]+)|, "([A-Z][^"\n]+)"\))?`)
	sourceFile = regexp.MustCompile(`\.(go|py|R|sh|toml|tmpl|html|js|ya?ml)$|^postinst$`)
)

// Messages, help texts and comments point into the manual, and no renderer checks them as it does a link.
func TestSourcesPointToPagesAndHeadingsThatExist(t *testing.T) {
	pages, headings := 0, 0
	for file, text := range sources(t) {
		for _, m := range pointer.FindAllStringSubmatch(text, -1) {
			page, err := os.ReadFile(filepath.Join(root, m[2]))
			if err != nil {
				t.Errorf("%s points to %s, which does not exist", file, m[2])
				continue
			}
			pages++

			for _, heading := range []string{m[1], m[3], m[4]} {
				if heading == "" {
					continue
				}
				headings++
				if !hasHeading(string(page), anchorOf(heading)) {
					t.Errorf("%s points to %q in %s, which has no such heading", file, heading, m[2])
				}
			}
		}
	}

	if pages < 50 || headings < 4 {
		t.Errorf("found %d pointers with %d headings, want at least 50 with 4", pages, headings)
	}
}

// sources returns the text of the project's programs and settings by path, without tests.
func sources(t *testing.T) map[string]string {
	t.Helper()
	texts := map[string]string{}
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.Name() == "node_modules" || entry.Name() == ".git" && entry.IsDir():
			return filepath.SkipDir
		case entry.Type().IsRegular() && sourceFile.MatchString(entry.Name()) && !strings.HasSuffix(path, "_test.go"):
			texts[path] = read(t, path)
		}
		return nil
	})
	require.NoError(t, err)
	return texts
}
