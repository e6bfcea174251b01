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

func TestATaskIsAdvisedToRevealNewMembers(t *testing.T) {
	members := []store.Member{{Name: "bern", Key: "1"}, {Name: "chur", Key: "2"}, {Name: "erfurt", Key: "3"}}
	rule := setRule{required: reasons{}, barred: reasons{}}
	rule.add(&store.Sum{Members: members[:1]}, &Sums{study: &study.Study{Task: "heart"}, members: members})

	for text, want := range map[string]bool{"--reveals chur --reveals erfurt": true, "helpers = ": false, "remove": false} {
		if got := strings.Contains(rule.impossible.Error(), text); got != want {
			t.Errorf("the refusal has %q: %v, want %v:\n%v", text, got, want, rule.impossible)
		}
	}
}

func TestARepeatedRoundNamesTheMissingHospitalFromItsStart(t *testing.T) {
	for _, want := range []*SetError{nil, setError(&store.Sum{}, setMissing, "chur")} {
		s := &Sums{rule: setRule{refused: want, required: reasons{1: {}}}}
		if got := s.missed(protocol.Status{Phase: protocol.Describe, Waiting: []protocol.Party{1}}); got != want {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}
