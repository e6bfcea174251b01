package membercmd

import (
	"strings"
	"testing"

	"consilium/node/roster"
)

func TestAChangeOfMembersWarnsOnlyOfAKeyThatExists(t *testing.T) {
	for key, want := range map[string]bool{"": false, "a key": true} {
		text := describeConsequences(&roster.Roster{Paillier: key}, []string{"chur"})
		if got := strings.Contains(text, "keys make"); got != want {
			t.Errorf("with the key %q, a new one is advised: %v, want %v", key, got, want)
		}
	}
}
