package rounds

import (
	"strings"
	"testing"

	"consilium/node/store"
	"consilium/node/study"
	"consilium/protocol"
)

// `invite` refuses the name of a member, so it does not help once the hospital has joined again with a new key.
func TestOnlyAHospitalOutsideTheRosterIsToBeInvited(t *testing.T) {
	earlier := &store.Sum{Members: []store.Member{{Name: "chur", Key: "lost"}}}
	for member, want := range map[string]string{"bern": "hospital-node invite chur", "chur": "joined with a new key"} {
		s := &Sums{study: &study.Study{}, members: []store.Member{{Name: member, Key: "new"}}}
		rule := setRule{required: map[protocol.Party]*store.Sum{}, barred: map[protocol.Party]*store.Sum{}}
		rule.add(earlier, s)

		got := rule.impossible.Error()
		if !strings.Contains(got, want) || member == "chur" && strings.Contains(got, "invite") {
			t.Errorf("with %s in the roster: got %q, want %q", member, got, want)
		}
	}
}

func TestNewMembersAreToBeRemovedOneByOne(t *testing.T) {
	const want = "`hospital-node remove chur` and `hospital-node remove erfurt`"
	if got := setError(&store.Sum{}, setAdded, "chur", "erfurt").Error(); !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
