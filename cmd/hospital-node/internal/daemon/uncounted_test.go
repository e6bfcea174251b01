package daemon

import (
	"strings"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/curve"
)

// H4 is off during the first study, so its own ledger lacks that count.
func TestAllReadWhyTheCountOfAFolderLeavesAHospitalOut(t *testing.T) {
	long.SkipIfShort(t)

	for name, c := range map[string]struct {
		proposer int
		keys     draft
		want     int
	}{
		"another proposes": {0, draft{}, 1},
		"it proposes":      {3, draft{}, 1},
		"it is revealed":   {0, draft{"reveals": "['h4']"}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			newDesk(t).play(t, four, 1, func(s *schedule) {
				expect := func(where, text string) {
					s.t.Helper()
					if got := strings.Count(strings.Join(strings.Fields(text), " "), curve.DescribeUncounted("h4")); got != c.want {
						s.t.Errorf("%s has the reason %d times, want %d:\n%s", where, got, c.want, text)
					}
				}

				s.remaining[3].stop()
				s.begin(s.remaining[:3], "first", loopKind, draft{"needs": "3", "wait": "'2s'"})
				s.each(s.members[:3], (*member).hasResult, "first")
				s.startAll()
				s.pass(5 * time.Second)

				shown, err := s.desk.propose(s.members[c.proposer], loopKind.with(c.keys).text(occasion{name: "second", rounds: 2}))
				require.NoError(s.t, err)
				expect("the proposal", shown.Text)
				s.each(s.members, (*member).knows, "second")
				shown, err = s.members[1].client.Show(s.t.Context(), "second", "")
				require.NoError(s.t, err)
				expect("the approval text", shown.Text)

				s.settle()
				for _, h := range s.remaining {
					expect("the result of "+h.name, h.remarks("second"))
				}
			})
		})
	}
}
