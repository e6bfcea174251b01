package documents

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/study/proposal"
)

// A document is what was proposed, a PDF and not too large; anything else leaves no file.
func TestOnlyWhatWasProposed(t *testing.T) {
	home := t.TempDir()
	s := Open(home)
	vote := []byte("%PDF-1.7 the vote")
	d, err := Open(t.TempDir()).Add("Ethics vote", bytes.NewReader(vote))
	require.NoError(t, err)
	large := append([]byte("%PDF-"), make([]byte, proposal.MaxDocument)...)
	for why, data := range map[string][]byte{
		"not the document that was proposed": []byte("%PDF-1.7 the void"),
		"not a PDF file":                     []byte("<!doctype html><script>"),
		"too large":                          large,
	} {
		if err := s.Take(d, bytes.NewReader(data)); err == nil || !strings.Contains(err.Error(), why) {
			t.Errorf("%v, want %q", err, why)
		}
	}
	if _, err := os.ReadDir(filepath.Join(home, Folder)); err == nil {
		t.Error("something was kept")
	}
	if missing := s.Missing([]proposal.Document{d}); len(missing) != 1 {
		t.Errorf("missing: %v", missing)
	}
	require.NoError(t, s.Take(d, bytes.NewReader(vote)))
	if missing := Open(home).Missing([]proposal.Document{d}); missing != nil {
		t.Errorf("missing: %v", missing)
	}
}
