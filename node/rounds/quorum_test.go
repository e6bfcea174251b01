package rounds

import (
	"testing"

	"consilium/internal/test/require"
	"consilium/node/study"
	"consilium/protocol"
)

// describeRound returns a study with some keys, and the description of its rounds under a roster's thresholds.
func describeRound(keys string, roster protocol.Thresholds) (*study.Study, protocol.Description, error) {
	s, err := study.Parse([]byte("name = 'pilot'\ntask = 'synthetic'\n"+keys), nil)
	if err == nil {
		_, err = s.Settle(roster)
	}
	if err != nil {
		return nil, protocol.Description{}, err
	}
	return s, Step{Name: "sum", Length: 4, Limit: 100}.RoundConfig(s, roster, 0).Description, nil
}

func rosterOf(members, liars int) protocol.Thresholds {
	return protocol.Thresholds{Parties: members, Liars: liars, Dropouts: max(0, protocol.MostDropouts(members, liars))}
}

func TestRoundsHaveTheQuorumThatApproversRead(t *testing.T) {
	var all []string
	for _, quorum := range []string{"", "quorum = 'majority'", "quorum = 'safe'", "quorum = 'strict'"} {
		for _, colluders := range []string{"", "colluders = 1", "colluders = 2", "colluders = 3"} {
			keys := quorum + "\n" + colluders
			all = append(all, keys, keys+"\nscheme = 'shamir'\npacking = 2")
		}
	}

	settled := 0
	for members := 3; members <= 12; members++ {
		for _, roster := range []protocol.Thresholds{rosterOf(members, 0), rosterOf(members, 1)} {
			for _, keys := range all {
				s, d, err := describeRound(keys, roster)
				if err != nil {
					continue
				}

				settled++
				if want := s.RoundThresholds(roster); d.Thresholds != want {
					t.Errorf("under %+v, rounds have %+v and approvers read %+v of\n%s", roster, d.Thresholds, want, s.Text())
				}
			}
		}
	}
	if settled < 300 {
		t.Errorf("only %d studies could be settled, want at least 300", settled)
	}
}

func TestHowManySharesOpenASum(t *testing.T) {
	for _, c := range []struct {
		members int
		keys    string
		want    int
	}{
		{5, "quorum = 'majority'", 3},
		{5, "quorum = 'safe'", 4},
		{6, "quorum = 'safe'", 4},
		{6, "quorum = 'strict'\ncolluders = 2", 5},
		{7, "quorum = 'strict'\ncolluders = 2", 5},
		{7, "quorum = 'strict'\ncolluders = 3", 6},
		{5, "quorum = 'safe'\nscheme = 'spdz'", 4}, // only a caller of New runs its rounds
	} {
		s, d, err := describeRound(c.keys, rosterOf(c.members, 0))
		require.NoError(t, err)
		if got := d.Thresholds.Openings(); got != c.want {
			t.Errorf("%d of %d shares open a sum, want %d, in\n%s", got, c.members, c.want, s.Text())
		}
	}
}
