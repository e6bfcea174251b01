package docs

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// maxWords limits a page, so that it keeps to one subject.
const maxWords = 2300

// longPages have their own limits. Lower one when its page shrinks, and split the page instead of raising it.
var longPages = map[string]int{
	"SECURITY.md":             3430,
	"claims.md":               3360,
	"differential-privacy.md": 2800,
	"programs.md":             2730,
	"protocol.md":             6100,
	"questions.md":            2750,
	"results.md":              2770,
}

func TestPagesStayShort(t *testing.T) {
	pages, err := filepath.Glob(filepath.Join(root, "docs", "*.md"))
	require.NoError(t, err)

	for _, page := range append(pages, filepath.Join(root, "SECURITY.md")) {
		name := filepath.Base(page)
		if slices.Contains(made, name) {
			continue
		}

		count := len(strings.Fields(read(t, page)))
		if limit := max(maxWords, longPages[name]); count > limit {
			t.Errorf("%s has %d words, want at most %d: remove repetitions, or move a subject to a page of its own", name, count, limit)
		}
	}
}
