package rounds

import (
	"testing"

	"consilium/protocol"
)

func TestEvidenceMayHaveAStudysQuorumButNoOtherThresholds(t *testing.T) {
	five := protocol.Thresholds{Parties: 5, Dropouts: 2}
	eight := protocol.Thresholds{Parties: 8, Dropouts: 3}
	for _, c := range []struct {
		round, roster protocol.Thresholds
		fits          bool
	}{
		{five, five, true},
		{five.WithSafeQuorum(), five, true},
		{protocol.Thresholds{Parties: 8, Dropouts: 3, SafeQuorum: true}, eight, true}, // a packed round
		{protocol.Thresholds{Parties: 5, Dropouts: 1}, five, false},
		{protocol.Thresholds{Parties: 5, SafeQuorum: true}, five, false},
		{five.WithSafeQuorum(), eight, false},
	} {
		if fitsRoster(c.round, c.roster) != c.fits {
			t.Errorf("%+v", c)
		}
	}
}
