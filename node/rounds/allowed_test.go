package rounds

import (
	"errors"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/nodetest"
	"consilium/node/study"
	"consilium/protocol"
)

// Hospitals that missed an earlier sum are barred from the next. Three would satisfy the study, but its quorum is four.
func TestAProposalIsRefusedIfEarlierSumsLeaveItNoQuorum(t *testing.T) {
	const text = "name = 's'\ndictionary = 'd.toml'\nquorum = 'safe'\n[analysis]\na = 'lm(bmi ~ age)'\n"
	const dictionary = "[variable]\nage = { range = [0, 120] }\nbmi = { range = [10, 80] }\n"
	s, err := study.Parse([]byte(text), func(string) ([]byte, error) { return []byte(dictionary), nil })
	require.NoError(t, err)

	f := nodetest.New(t, protocol.Thresholds{Parties: 5, Dropouts: 1})
	members := membersOf(f.Roster)
	afterSumOf := func(n int) error {
		return AllowedBy(f.Roster, s, []EarlierSet{{Members: members[:n], Missing: members[n:]}})
	}

	require.NoError(t, afterSumOf(4))
	var refusal *SetError
	if err := afterSumOf(3); !errors.As(err, &refusal) {
		t.Errorf("after a sum of three: got %v, want a refusal", err)
	}
}
