package protocol

import (
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func TestTwoSafeQuorumsShareTwoHospitals(t *testing.T) {
	for n := 4; n <= MaxParties; n++ {
		for f := 0; 3*f < n; f++ {
			majority := Thresholds{Parties: n, Liars: f, Dropouts: MostDropouts(n, f)}
			safe := majority.WithSafeQuorum()
			require.NoError(t, safe.Validate())

			q := safe.Quorum()
			if q != (n+max(f, 1))/2+1 || 2*q-n < 2 || safe.Openings() != q || safe.WithSafeQuorum() != safe {
				t.Fatalf("%+v: q = %d, k = %d", safe, q, safe.Openings())
			}

			switch differs := f == 0 && n%2 == 1; {
			case !differs && safe != majority:
				t.Fatalf("%+v is safe, and becomes %+v", majority, safe)
			case differs && safe.Dropouts != majority.Dropouts-1:
				t.Fatalf("%+v becomes %+v, and should lose one dropout", majority, safe)
			}
		}
	}

	if three := (Thresholds{Parties: 3, Dropouts: 1}); three.WithSafeQuorum() != three {
		t.Errorf("a federation of three becomes %+v", three.WithSafeQuorum())
	}
	if err := (Thresholds{Parties: 5, Dropouts: 2, SafeQuorum: true}).Validate(); err == nil || !strings.Contains(err.Error(), "6 hospitals") {
		t.Errorf("five hospitals with the safe quorum and two dropouts: %v", err)
	}
}

func TestTheDescriptionFlagsTheSafeQuorum(t *testing.T) {
	majority := testDescription(5)
	majority.Thresholds.Dropouts = 1
	safe := majority
	safe.Thresholds = majority.Thresholds.WithSafeQuorum()

	decoded, err := DecodeDescription(safe.Encode())
	require.NoError(t, err)
	if decoded != safe || safe.Hash() == majority.Hash() {
		t.Errorf("%+v is decoded as %+v, or has the hash of the majority", safe, decoded)
	}
	if got := safe.Differences(majority); got != "the safe quorum is false there and true here" {
		t.Errorf("the differences are %q", got)
	}
}

// Every view has a quorum of nil precommits as soon as it begins.
func TestViewsThatFailAtOnceArePaced(t *testing.T) {
	b, _ := modelBallot(t, Thresholds{Parties: 5, Dropouts: 2}, 0, 0)

	const ticks = 10_000
	var entered []uint64
	for ; b.r.tick < ticks; b.r.tick++ {
		for range 3 { // as many events as the network delivers within a tick
			view := b.view
			cast(b, int(view), stepPrecommit, Hash{}, 3)
			require.NoError(t, b.timeouts(b.viewAt(view)))
			if b.view > view {
				entered = append(entered, b.r.tick)
			}
		}
	}

	for i, at := range entered[:8] {
		if at != uint64(i+1) {
			t.Errorf("view %d begins at tick %d: each of the first views should last one tick", i+1, at)
		}
	}
	if posts := 3 * len(entered); posts > b.r.t.maxPosts()/4 {
		t.Errorf("%d views in %d ticks take up to %d of the %d messages that a hospital may send", len(entered), ticks, posts,
			b.r.t.maxPosts())
	}
}

func TestStrictQuorumsShareMoreThanTheColludersAtTheLeastCost(t *testing.T) {
	for n := 4; n <= 40; n++ {
		for colluders := 1; colluders <= n-3; colluders++ {
			for c := range MostDropouts(n, 0) + 1 {
				th := Thresholds{Parties: n, Dropouts: c}.WithStrictQuorum(colluders)
				wastes := th.Dropouts < c && th.overlap()-2 > colluders
				if th.Validate() != nil || th.overlap() <= colluders || wastes || th.Quorum() == n || th.WithStrictQuorum(colluders) != th {
					t.Fatalf("%d colluders and %d dropouts: %+v", colluders, c, th)
				}
			}
		}
	}

	d := testDescription(8)
	d.Thresholds = Thresholds{Parties: 8, Dropouts: 3}.WithStrictQuorum(3)
	if decoded, err := DecodeDescription(d.Encode()); err != nil || decoded.Thresholds != d.Thresholds {
		t.Errorf("decoded %+v, %v, want %+v", decoded.Thresholds, err, d.Thresholds)
	}
}
