package roster

import (
	"testing"

	"consilium/internal/test/require"

	"consilium/node/identity"
	"consilium/paillier/testkey"
)

// signed adds the signatures of the members of an epoch, and of the one before.
func signed(t *testing.T, r *Roster, ids ...*identity.Identity) *Roster {
	t.Helper()
	for _, id := range ids {
		if _, is := r.Find(id.Public()); is {
			require.NoError(t, r.Sign(id))
		}
		if r.Before == nil {
			continue
		}
		if _, was := r.Before.Find(id.Public()); was {
			require.NoError(t, r.Consent(t.TempDir(), id))
		}
	}
	return r
}

// TestAMoveIsNoNewRosterForStudies: studies use the roster since which only addresses have changed.
func TestAMoveIsNoNewRosterForStudies(t *testing.T) {
	ids, cards := people(t, "a", "b", "c", "d")
	first, err := New("heart", cards, 0, 1)
	require.NoError(t, err)
	signed(t, first, ids...)
	moved := func(i int, address string) {
		card, err := NewCard(ids[i], cards[i].Name, []string{address})
		require.NoError(t, err)
		cards[i] = card
	}
	moved(1, "/dns4/b.example/tcp/443")
	second, err := first.Successor(cards, 0, 1)
	require.NoError(t, err)
	signed(t, second, ids...)
	moved(2, "/ip4/10.0.0.3/tcp/4001")
	third, err := second.Successor(cards, 0, 1)
	require.NoError(t, err)
	signed(t, third, ids...)
	if again := reread(t, third); again.Settled().Hash() != first.Hash() || again.Hash() == first.Hash() {
		t.Errorf("after two moves studies hold on to epoch %d", again.Settled().Epoch)
	}
	_, stranger := people(t, "b")
	renamed, err := NewCard(ids[0], "aa", nil)
	require.NoError(t, err)
	for name, change := range map[string]struct {
		cards    []Card
		dropouts int
	}{
		"a member less":     {cards[:3], 1},
		"another order":     {[]Card{cards[1], cards[0], cards[2], cards[3]}, 1},
		"another threshold": {cards, 0},
		"another key":       {[]Card{cards[0], stranger[0], cards[2], cards[3]}, 1},
		"another name":      {[]Card{renamed, cards[1], cards[2], cards[3]}, 1},
	} {
		next, err := third.Successor(change.cards, 0, change.dropouts)
		require.NoError(t, err)
		if next.OnlyMoves() || next.Settled() != next {
			t.Errorf("%s: studies would go on", name)
		}
	}
}

// TestAMoveKeepsTheKey: hospitals that hold shares of a key keep them after a move, and the roster says so.
func TestAMoveKeepsTheKey(t *testing.T) {
	ids, cards := people(t, "a", "b", "c")
	first, err := New("heart", cards, 0, 1)
	require.NoError(t, err)
	key, _, err := testkey.Deal(512, 3, 2)
	require.NoError(t, err)
	rekeyed, err := signed(t, first, ids...).Rekeyed(key)
	require.NoError(t, err)
	signed(t, rekeyed, ids...)
	cards[0], err = NewCard(ids[0], "a", nil)
	require.NoError(t, err)
	for dropouts, keeps := range []bool{false, true} {
		next, err := rekeyed.Successor(cards, 0, dropouts)
		require.NoError(t, err)
		if reread(t, next).JointKey != keeps || (next.Paillier == rekeyed.Paillier) != keeps {
			t.Errorf("with %d dropouts instead of 1 the key is kept: %v", dropouts, !keeps)
		}
	}
}
