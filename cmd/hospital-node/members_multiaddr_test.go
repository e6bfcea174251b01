package main

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/test/require"
	"consilium/node"
)

// Every command that takes an address refuses one that cannot work, before it writes anything.
func TestAddressesThatCannotWork(t *testing.T) {
	dir := t.TempDir()
	old := filepath.Join(dir, "old")
	fresh := filepath.Join(dir, "fresh")
	typeCommand(t, exitOK, "init", "--home", old, "--address", "a.example:443")

	for _, address := range []string{
		"/dns4/a.example", "/dns4/a.example/udp/443", "/dns4/a.example/tcp/0", "/dns4/a.example/tcp/443/http", "/dns4/a.example/tcp/443/ws",
		"/dns4/a.example/tcp/443/wss", "/ip4/192.0.2.1/udp/443/quic", "/ip4/192.0.2.1/udp/443/quic-v1/webtransport", "/unix/run/node",
		"/ip4/a.example/tcp/443", "/ip6/::/tcp/443", "a.example", "a.example:https", "a.example:70000", "a b:443", ":443", "0.0.0.0:443",
		"https://a.example:443", "",
	} {
		for _, command := range [][]string{
			{"found", "heart", "--invite", "b,c", "--home", fresh, "--address", address},
			{"init", "--home", fresh, "--address", address},
			{"address", "--home", old, address},
		} {
			if out := typeCommand(t, exitInput, command...); !strings.Contains(out, address) || cli.Exists(fresh) {
				t.Errorf("%q: %s", command, out)
			}
		}
	}

	for _, listen := range []string{"/ip4/0.0.0.0/tcp/443/ws", "/ip4/0.0.0.0/udp/443", "/dns4/a.example/tcp/443", "a.example:443"} {
		typeCommand(t, exitInput, "init", "--home", fresh, "--listen", listen)
		typeCommand(t, exitInput, "run", "--home", old, "--listen", listen)
	}
}

func TestHostAndPort(t *testing.T) {
	for typed, want := range map[string][2]string{
		"node.bern.example:443": {"/dns4/node.bern.example/tcp/443", "/ip4/0.0.0.0/tcp/443"},
		"192.0.2.1:4001":        {"/ip4/192.0.2.1/tcp/4001", "/ip4/0.0.0.0/tcp/4001"},
		"[2001:db8::1]:443":     {"/ip6/2001:db8::1/tcp/443", "/ip6/::/tcp/443"},
		"127.0.0.1:4001":        {"/ip4/127.0.0.1/tcp/4001", "/ip4/127.0.0.1/tcp/4001"},
	} {
		home := filepath.Join(t.TempDir(), "bern")
		typeCommand(t, exitOK, "found", "heart", "--invite", "b,c", "--home", home, "--address", typed)

		s, err := node.ReadSettings(home)
		require.NoError(t, err)
		if !slices.Equal(s.Addresses, node.BothKinds(want[:1])) || !slices.Equal(s.Listen, node.BothKinds(want[1:])) {
			t.Errorf("%s: reached at %v, listens on %v", typed, s.Addresses, s.Listen)
		}
	}
}

// typeCommand runs a command in this process, checks its exit code, and returns all that it has printed.
func typeCommand(t *testing.T, code int, args ...string) string {
	t.Helper()
	var out strings.Builder
	if got := execute(t.Context(), args, &out, &out); got != code {
		t.Fatalf("%q: exit code %d, want %d: %s", args, got, code, out.String())
	}
	return out.String()
}
