package docs

import (
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// maxWords limits the manual as a whole, since a limit for each page only breeds pages. Lower it when the manual shrinks.
const maxWords = 90_000

func TestTheManualStaysShort(t *testing.T) {
	pages, err := filepath.Glob(filepath.Join(root, "docs", "*.md"))
	require.NoError(t, err)

	count := 0
	for _, page := range pages {
		count += len(strings.Fields(read(t, page)))
	}
	if count > maxWords {
		t.Errorf("docs has %d words, want at most %d: remove what stands twice, or what a message or --help already says", count, maxWords)
	}
}
