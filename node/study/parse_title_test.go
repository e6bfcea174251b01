package study

import (
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/test/require"
)

func TestCheckLineAcceptsTypography(t *testing.T) {
	for text, accepted := range map[string]bool{
		"Qui meurt\u00a0?": true, "10\u202f000": true, "می\u200cخواهم": true, "red \x1b[31m": false, "\u202edesrever": false, "a\nb": false,
	} {
		if err := CheckLine("title", text); (err == nil) != accepted {
			t.Errorf("%q: %v", text, err)
		}
	}
}

// TestTitleOfAQuestion checks that a file with an escape code in a title is refused, and that a stored study opens without the code.
func TestTitleOfAQuestion(t *testing.T) {
	const text = "name = 'ages'\ndictionary = 'd.toml'\n[analysis]\n\"Age\\u001b[31m\" = 'table1(age)'\n"
	folder := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(folder, "study.toml"), []byte(text), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(folder, "d.toml"), []byte("[variable]\nage = { range = [0, 120] }"), 0o600))

	if _, err := Read(filepath.Join(folder, "study.toml")); err == nil {
		t.Error("the file is accepted")
	}
	s, err := Parse([]byte(text), Beside(folder))
	require.NoError(t, err)
	if title, want := s.Questions()[0].Title, "Age [31m"; title != want {
		t.Errorf("got %q, want %q", title, want)
	}
}
