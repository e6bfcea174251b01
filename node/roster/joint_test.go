package roster

import (
	"strings"
	"testing"

	"consilium/internal/test/require"

	"consilium/paillier/testkey"
)

// TestAJointKeyTakesAnEpochBefore: a dealt key, or one hospital's own, is not accepted as one that the members made together. A
// joint key needs an earlier epoch with the same members, in which they made it.
func TestAJointKeyTakesAnEpochBefore(t *testing.T) {
	ids, cards := people(t, "a", "b", "c", "d")
	key, _, err := testkey.Deal(512, 3, 2)
	require.NoError(t, err)
	roster := func(cards []Card) *Roster {
		r, err := New("heart", cards, 0, 1)
		require.NoError(t, err)
		for i := range cards {
			require.NoError(t, r.Sign(ids[i]))
		}
		return r
	}
	before := roster(cards[:3])
	next, err := before.Rekeyed(key)
	require.NoError(t, err)
	if again := reread(t, next); !again.JointKey || again.Validate() != nil {
		t.Fatal("a key that was made together is refused")
	}
	first := *next
	first.Epoch = 1
	first.Previous = ""
	first.Past = nil
	first.Before = nil
	keyless := *next
	keyless.Paillier = ""
	keyless.InsecureTestKey = false
	others, err := roster(cards[:4]).Successor(cards[:3], 0, 1)
	require.NoError(t, err)
	require.NoError(t, others.SetPaillierKey(key))
	others.JointKey = true
	for name, r := range map[string]*Roster{"in the first epoch": &first, "without a key": &keyless, "of other members": others} {
		if err, want := r.Validate(), "made a key together"; err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want an error with %q", name, err, want)
		}
	}
}
