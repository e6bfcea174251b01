package home

import (
	"strings"
	"testing"

	"consilium/node/invitation/keyrequest"
)

// A hospital that has only agreed to a key is not presented as its proposer.
func TestAllWhoAskForAKeyAreNamed(t *testing.T) {
	long := keyrequest.Terms{Bits: 3072}
	short := keyrequest.Terms{Bits: 2048}
	p := keyrequest.Progress{Proposals: map[string]keyrequest.Terms{"bern": long, "aachen": long, "chur": short}}

	for terms, want := range map[keyrequest.Terms]string{long: "aachen and bern propose ", short: "chur proposes "} {
		if got := DescribeProposers(p, terms); !strings.HasPrefix(got, want) {
			t.Errorf("%q, want %q first", got, want)
		}
	}
}
