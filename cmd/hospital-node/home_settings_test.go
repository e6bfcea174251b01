package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node"
)

// preparedHome returns a folder that has nothing but a config.toml.
func preparedHome(t *testing.T, text string, mode os.FileMode) string {
	home := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(home, node.SettingsFile), []byte(text), mode))
	return home
}

func foundIn(home string, more ...string) []string {
	return append([]string{"found", "heart", "--invite", "aachen,chur", "--home", home}, more...)
}

func TestPreparedSettingsStay(t *testing.T) {
	const text = "# Managed by hand.\nname = \"bern\"\nlisten = [\"/ip4/127.0.0.1/tcp/8443\"]\nrelay = false\npage = \"off\"\n"
	for _, command := range [][]string{{"init", "--home"}, {"found", "heart", "--invite", "aachen,chur", "--home"}} {
		home := preparedHome(t, text, 0o600)
		typeCommand(t, exitOK, append(command, home, "--address", "127.0.0.1:443")...)

		written, err := os.ReadFile(filepath.Join(home, node.SettingsFile))
		require.NoError(t, err)
		added, kept := strings.CutPrefix(string(written), text)
		if !kept || !strings.HasPrefix(added, `addresses = ["/ip4/127.0.0.1/tcp/443"`) {
			t.Errorf("%s has written:\n%s", command[0], written)
		}
	}
}

func TestFoundingAgainMovesThePort(t *testing.T) {
	home := filepath.Join(t.TempDir(), "bern")
	typeCommand(t, exitOK, "init", "--home", home)
	for _, port := range []string{"443", "8443"} {
		typeCommand(t, exitOK, foundIn(home, "--address", "127.0.0.1:"+port)...)

		s, err := node.ReadSettings(home)
		require.NoError(t, err)
		if want := node.BothKinds([]string{"/ip4/127.0.0.1/tcp/" + port}); !slices.Equal(s.Listen, want) || !s.Relay {
			t.Errorf("%+v, want a relay that listens on %v", s, want)
		}
	}
}

func TestReadOnlySettings(t *testing.T) {
	const text = "name = \"bern\"\nlisten = [\"/ip4/127.0.0.1/tcp/443\"]\naddresses = [\"/ip4/127.0.0.1/tcp/443\"]\n"
	table := filepath.Join("..", "..", "examples", "ward", "bern.csv")
	typeCommand(t, exitOK, foundIn(preparedHome(t, text, 0o400), "--data", table)...)
	typeCommand(t, exitOK, foundIn(preparedHome(t, text, 0o400), "--address", "127.0.0.1:443")...)

	home := preparedHome(t, text, 0o400)
	var said strings.Builder
	code := execute(t.Context(), foundIn(home, "--name", "basel"), &said, &said)
	if code != exitInput || !strings.Contains(said.String(), "managed, set `name = \"basel\"`, and repeat") {
		t.Errorf("exit code %d: %s", code, said.String())
	}
	if left, err := os.ReadDir(home); err != nil || len(left) != 1 {
		t.Errorf("the refused command leaves %v, %v", left, err)
	}
}
