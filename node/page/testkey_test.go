package page

import (
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/identity"
	"consilium/node/nodetest"
	"consilium/node/service"
	"consilium/node/study/proposal"
	"consilium/protocol/protocoltest"
)

// The published key of 2048 bits is long enough, so the roster does not call it insecure.
func TestApproversAreWarnedOfATestKey(t *testing.T) {
	for _, bits := range []int{512, 2048} {
		f := nodetest.Honest(t, 4)
		keys, err := protocoltest.TestKeys(bits, f.Roster.Thresholds())
		require.NoError(t, err)
		f.Roster.Signatures = nil
		require.NoError(t, f.Roster.SetPaillierKey(keys[1].Public))
		for i, id := range f.Identities {
			require.NoError(t, f.Roster.Sign(id))
			require.NoError(t, identity.KeepShare(f.Homes[i], keys[i+1].Share))
		}

		h := newHouseIn(t, f, Settings{})
		encrypted := strings.Replace(pilot, `"pilot"`, `"encrypted"`, 1) + "scheme = \"paillier\"\n"
		second := h.propose(map[string][]byte{proposal.StudyFile: []byte(encrypted)}, "L. Keller")
		for id, want := range map[string]bool{h.study: false, second: true} {
			shown, err := h.pages.service.Read(t.Context(), id, "")
			require.NoError(t, err)
			warns := func(text string) bool { return strings.Contains(text, "test key and protects nothing") }
			if warns(shown.Text) != want || slices.ContainsFunc(h.pages.weigh(shown), warns) != want {
				t.Errorf("%d bits, warning wanted: %v\n%s%q", bits, want, shown.Text, h.pages.weigh(shown))
			}

			if strings.Contains(shown.Text, "with a test key, which anybody can undo") != want {
				t.Errorf("%d bits: want the protection of a test key (%t) in:\n%s", bits, want, shown.Text)
			}

			shown.Short = slices.Insert(shown.Short, 0, service.Line{Title: "Your table", Text: "Age is replaced."})
			if points := h.pages.weigh(shown); points[0] != "Age is replaced." {
				t.Errorf("%d bits: want the replaced input first, got %q", bits, points)
			}
		}
	}
}
