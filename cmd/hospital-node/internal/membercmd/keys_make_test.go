package membercmd

import (
	"strings"
	"testing"

	"consilium/cmd/hospital-node/internal/home"
	"consilium/node/invitation"
)

// A hospital that has only agreed to a key is not presented as its proposer.
func TestAllWhoAskForAKeyAreNamed(t *testing.T) {
	long := invitation.Terms{Bits: 3072}
	short := invitation.Terms{Bits: 2048}
	p := invitation.KeyProgress{Proposals: map[string]invitation.Terms{"bern": long, "aachen": long, "chur": short}}

	for terms, want := range map[invitation.Terms]string{long: "aachen and bern propose ", short: "chur proposes "} {
		if got := home.DescribeProposers(p, terms); !strings.HasPrefix(got, want) {
			t.Errorf("%q, want %q first", got, want)
		}
	}
}
