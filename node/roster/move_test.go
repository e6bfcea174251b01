package roster

import (
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol"
)

// TestMove: only a hospital itself gives its new addresses, and a later roster with other addresses replaces them.
func TestMove(t *testing.T) {
	ids, cards := people(t, "a", "b", "c")
	r, err := New("heart", cards, 0, 0)
	require.NoError(t, err)
	there := []string{"/dns4/new.example.org/tcp/443"}
	m, err := r.NewMove(ids[1], 7, there)
	require.NoError(t, err)
	if p, err := r.CheckMove(m); err != nil || p != 2 || !r.Holds(p, m) {
		t.Errorf("the move of hospital 2 is that of %d: %v", p, err)
	}
	for what, change := range map[string]func(*Move){
		"which has not signed it":  func(m *Move) { m.Addresses = []string{"/ip4/10.0.0.9/tcp/1"} },
		`in the federation "lung"`: func(m *Move) { m.Federation = "lung" },
		"is not a member":          func(m *Move) { m.Key = "x" },
		"has not signed":           func(m *Move) { m.Number++ },
		"bytes":                    func(m *Move) { m.Addresses = []string{strings.Repeat("x", maxText+1)} },
	} {
		forged := *m
		change(&forged)
		if _, err := r.CheckMove(&forged); err == nil || !strings.Contains(err.Error(), what) {
			t.Errorf("expected %q, got %v", what, err)
		}
	}
	if _, err := r.NewMove(ids[1], 8, []string{"10.0.0.9:443"}); err == nil {
		t.Error("an address that nobody can dial is signed")
	}
	r.Members[1].Addresses = []string{"/ip4/10.0.0.7/tcp/443"} // as in a later epoch
	if r.Holds(protocol.Party(2), m) {
		t.Error("an old move replaces the address of a new roster")
	}
}
