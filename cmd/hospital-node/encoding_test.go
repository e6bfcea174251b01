package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// westernTable writes an export in windows-1252.
func westernTable(t *testing.T, patients int) string {
	t.Helper()
	text := "Gr\xf6\xdfe;sex;ill\n"
	for i := range patients {
		text += fmt.Sprintf("%d;%s;%s\n", 150+i%41, []string{"m\xe4nnlich", "weiblich"}[i%2], []string{"no", "yes", "no"}[i%3])
	}

	file := filepath.Join(t.TempDir(), "export.csv")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	return file
}

func TestATableThatIsNotUTF8NeedsItsEncoding(t *testing.T) {
	long.SkipIfShort(t)

	file, model := westernTable(t, 240), t.TempDir()
	for _, line := range [][]string{
		{"data", "describe", file, "--out", t.TempDir()},
		{"found", "heart", "--home", filepath.Join(t.TempDir(), "bern"), "--data", file, "--address", "127.0.0.1:4001", "--invite", "a,b"},
		{"demo", file, "--ask", "lm(Größe ~ sex)", "--split", "ill:100"},
		{"demo", file, "--outcome", "ill", "--exact", "--out", model},
		{"predict", file, "--model", model},
	} {
		refusal := typeCommand(t, exitInput, line...)
		for _, want := range []string{"export.csv: line 1 is not UTF-8", "CSV UTF-8", "--encoding windows-1252"} {
			if !strings.Contains(refusal, want) {
				t.Errorf("%q prints %s, want %q", line, refusal, want)
			}
		}
		typeCommand(t, exitOK, append(line, "--encoding", "windows-1252")...)
	}
}

func TestAnImportRemembersItsEncoding(t *testing.T) {
	home := filepath.Join(t.TempDir(), "bern")
	typeCommand(t, exitOK, "init", "--home", home)
	typeCommand(t, exitInput, "data", "add", westernTable(t, 40), "--home", home, "--encoding", "utf-16le-or-so")
	typeCommand(t, exitOK, "data", "add", westernTable(t, 40), "--home", home, "--encoding", "windows-1252")

	later := westernTable(t, 60)
	if printed := typeCommand(t, exitOK, "data", "add", later, "--home", home); !strings.Contains(printed, "read as windows-1252") {
		t.Errorf("a later import prints %s", printed)
	}

	dictionary := filepath.Join(home, "dictionary.toml")
	require.NoError(t, os.WriteFile(dictionary, []byte("[variable]\nsex = { levels = ['männlich', 'weiblich'] }\n"), 0o600))
	typeCommand(t, exitOK, "data", "check", "--data", later, "--home", home, "--dictionary", dictionary)
	typeCommand(t, exitInput, "data", "add", later, "--home", home, "--encoding", "utf-8")
}
