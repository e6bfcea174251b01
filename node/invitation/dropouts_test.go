package invitation

import (
	"testing"

	"consilium/protocol"
)

func TestAChangeOfMembersKeepsTheQuorumSafe(t *testing.T) {
	for _, c := range []struct {
		why              string
		n, f, c          int
		members, wantedC int
	}{
		{"four invite a relay", 4, 0, 1, 5, 1},
		{"three invite two", 3, 0, 1, 5, 1},
		{"two invite a third", 2, 0, 0, 3, 1},
		{"five invite a sixth", 5, 0, 1, 6, 2},
		{"one of six leaves", 6, 0, 2, 5, 1},
		{"five with the majority invite two", 5, 0, 2, 7, 3},
		{"six have chosen one dropout", 6, 0, 1, 9, 1},
		{"eight have chosen two dropouts, and three leave", 8, 0, 2, 5, 1},
		{"six with a liar invite two", 6, 1, 1, 8, 2},
	} {
		if got := nextDropouts(protocol.Thresholds{Parties: c.n, Liars: c.f, Dropouts: c.c}, c.members); got != c.wantedC {
			t.Errorf("%s: c = %d, want %d", c.why, got, c.wantedC)
		}
	}
}
