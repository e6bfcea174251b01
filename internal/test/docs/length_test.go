package docs

import (
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// The manual is limited as a whole, since a limit for each page only breeds pages. Lower the limits when it shrinks.
const (
	maxWords = 87_500
	maxPages = 46
)

func TestTheManualStaysShort(t *testing.T) {
	pages, err := filepath.Glob(filepath.Join(root, "docs", "*.md"))
	require.NoError(t, err)
	if len(pages) > maxPages {
		t.Errorf("docs has %d pages, want at most %d: add to the page that has the subject", len(pages), maxPages)
	}

	count := 0
	for _, page := range pages {
		count += len(strings.Fields(read(t, page)))
	}
	if count > maxWords {
		t.Errorf("docs has %d words, want at most %d: remove what stands twice, or what a message or --help already says", count, maxWords)
	}
}
