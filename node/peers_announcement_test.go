package node_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/nodetest"
	"consilium/node/roster"
)

// TestPastedAnnouncementIsVerified: a pasted line passes the checks of an announcement from the network, and a refused one changes
// nothing.
func TestPastedAnnouncementIsVerified(t *testing.T) {
	f := nodetest.Honest(t, 3)
	foreign := nodetest.Honest(t, 3)
	addresses := []string{"/dns4/new.example/tcp/443"}
	signed := func(f *nodetest.Federation, number uint64) *roster.Move {
		m, err := f.Roster.NewMove(f.Identities[0], number, addresses)
		require.NoError(t, err)
		return m
	}
	line := func(m *roster.Move, change func(*roster.Move)) string {
		if change != nil {
			change(m)
		}
		text, err := roster.MoveLine(m)
		require.NoError(t, err)
		return text
	}

	home := f.Homes[1]
	valid := line(signed(f, 5), nil)
	for _, text := range []string{valid, "> “" + valid[:60] + "\u200b\n> " + valid[60:] + "”."} {
		moved, err := node.AcceptAnnouncement(home, f.Roster, text)
		require.NoError(t, err)
		if known, _ := node.AddressesIn(home, f.Roster, 1); moved != 1 || !slices.Equal(known, addresses) {
			t.Fatalf("hospital %d has moved to %v", moved, known)
		}
	}
	saved, err := os.ReadFile(roster.MoveFile(home, "h1"))
	require.NoError(t, err)

	earlier := *f.Roster // in which h1 had another address
	earlier.Members = slices.Clone(earlier.Members)
	earlier.Members[0].Addresses = []string{"/dns4/old.example/tcp/443"}
	replaced, err := earlier.NewMove(f.Identities[0], 9, addresses)
	require.NoError(t, err)

	for _, c := range []struct{ name, text, want string }{
		{"another address", line(signed(f, 6), func(m *roster.Move) { m.Addresses = []string{"/dns4/x.example/tcp/1"} }), "not signed"},
		{"a higher number", line(signed(f, 4), func(m *roster.Move) { m.Number = 7 }), "not signed"},
		{"another member's key", line(signed(f, 6), func(m *roster.Move) { m.Key = f.Roster.Members[2].Key }), "not signed"},
		{"another federation", line(signed(f, 6), func(m *roster.Move) { m.Federation = "lung" }), `federation "lung"`},
		{"no member", line(signed(foreign, 6), nil), "not a member"},
		{"a replay", line(signed(f, 4), nil), "out of date"},
		{"an earlier roster", line(replaced, nil), "out of date"},
		{"cut off", valid[:len(valid)-9], "copy the whole line"},
		{"an invitation", "hn1-abcd", "not an announcement"},
	} {
		if _, err := node.AcceptAnnouncement(home, f.Roster, c.text); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want an error with %q", c.name, err, c.want)
		}
	}
	if now, _ := os.ReadFile(roster.MoveFile(home, "h1")); !slices.Equal(now, saved) {
		t.Error("a refused line has changed the home")
	}
}
