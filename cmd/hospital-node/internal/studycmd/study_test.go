package studycmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Results outlive the members of a federation. An empty list of studies says where they are.
func TestNoStudiesYet(t *testing.T) {
	home := t.TempDir()
	if text, want := noStudies(home), "No studies yet."; text != want {
		t.Errorf("got %q, want %q", text, want)
	}
	if err := os.MkdirAll(filepath.Join(home, "results", "pilot"), 0o700); err != nil {
		t.Fatal(err)
	}
	if text := noStudies(home); !strings.Contains(text, "Earlier results are in "+filepath.Join(home, "results")) {
		t.Error(text)
	}
}
