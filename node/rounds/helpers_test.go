package rounds

import (
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/nodetest"
	"consilium/node/study"
)

// TestHelpersAreInNoSum: what two hospitals computed alone they may compute again beside a third member that only helps. Who was in
// an earlier sum cannot help in the next: both results would show its own totals.
func TestHelpersAreInNoSum(t *testing.T) {
	f := nodetest.Honest(t, 3)
	members := membersOf(f.Roster)
	const dictionary = "[variable]\nage = { range = [0, 120] }\nbmi = { range = [10, 80] }\n"
	for _, c := range []struct {
		helpers string
		earlier EarlierSet
		want    string
	}{
		{`["h3"]`, EarlierSet{Members: members[:2]}, ""},
		{`["h3"]`, EarlierSet{Members: members[:2], Missing: members[2:]}, ""},
		{`[]`, EarlierSet{Members: members[:2]}, "anybody who has both results can work out h3's own totals"},
		{`[]`, EarlierSet{Members: members[:2]}, `write helpers = ["h3"]`},
		{`["h3"]`, EarlierSet{Members: members}, "h3 was in an earlier sum over these tables (1 January 0001) and helps without"},
	} {
		text := "name = \"s\"\nreveal = \"coefficients\"\nhelpers = " + c.helpers +
			"\ndictionary = \"d.toml\"\n[analysis]\na = \"lm(bmi ~ age)\"\n"
		s, err := study.Parse([]byte(text), func(string) ([]byte, error) { return []byte(dictionary), nil })
		require.NoError(t, err)
		err = AllowedBy(f.Roster, s, []EarlierSet{c.earlier})
		if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("helpers %s after a sum of %d: %v", c.helpers, len(c.earlier.Members), err)
		}
	}
}
