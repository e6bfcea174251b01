package protocol

import (
	"slices"
	"testing"

	"consilium/internal/test/require"
)

const shortMessage = 64 << 10

// TestSmallContentIsInlined: updates of ten thousand values travel inside messages, without a request. Hospitals
// that use shorter messages get the same sum.
func TestSmallContentIsInlined(t *testing.T) {
	const length = 10_000
	masked := maskedDescription(4, 0, length, 32)
	shamir := testDescription(4)
	shamir.Length = length
	for _, d := range []Description{shamir, masked} {
		for name, longest := range map[string][]int{
			"long": {0, 0, 0, 0}, "short": {shortMessage, shortMessage, shortMessage, shortMessage}, "both": {0, 1, shortMessage, 0},
		} {
			w := newWorldOf(t, d)
			for i, most := range longest {
				w.rounds[i+1].cfg.Longest = most
			}
			for p := range longest {
				require.NoError(t, w.step(Party(p+1), Trained{largeUpdate(length)}))
			}
			asked := false
			for ; len(w.sent) > 0; w.fetch() {
				for _, m := range w.sent {
					if most := max(longest[m.From-1], shortMessage); longest[m.From-1] > 0 && m.Size() > most {
						t.Errorf("%s, %s: hospital %d sends %d bytes, at most %d", d.Scheme, name, m.From, m.Size(), most)
					}
				}
				for len(w.sent) > 0 {
					w.carryOne()
				}
				asked = asked || len(w.wanted) > 0
			}
			if fits := name == "long" || name == "short" && d.Scheme == SchemeMasked; asked == fits {
				t.Errorf("%s, %s: something was asked for: %v", d.Scheme, name, asked)
			}
			first := w.rounds[1].Outcome()
			for _, r := range w.rounds[1:] {
				if o := r.Outcome(); o == nil || len(o.Sum) != length || !slices.Equal(o.Sum, first.Sum) {
					t.Fatalf("%s, %s: no common sum", d.Scheme, name)
				}
			}
		}
	}
}
