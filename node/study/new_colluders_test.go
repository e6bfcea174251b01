package study

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol"
)

const (
	aNewTask = "task = 'synthetic'\n"
	network  = "dictionary = 'd.toml'\nanalysis = {Q = 'nnet(sex ~ age, hidden = 2)'}\n"
	private  = network + "privacy = {epsilon = 3}\n"
)

// propose settles a study with the quorum that its colluders ask for.
func propose(t *testing.T, text string, roster protocol.Thresholds) (*Study, error) {
	s, err := Parse([]byte("name = 's'\n"+text), func(string) ([]byte, error) {
		return []byte("[variable]\nage = {range = [18, 110], step = 1}\nsex = {levels = ['f', 'm']}\n"), nil
	})
	require.NoError(t, err)

	s.Quorum = cmp.Or(QuorumForColluders(s, roster), s.Quorum)
	_, err = s.Settle(roster)
	return s, err
}

func TestWhatAStudyWithColludersGetsAndSays(t *testing.T) {
	const fallsShort = "does not give the protection"
	for _, c := range []struct {
		text      string
		n, f, c   int
		quorum    string
		coalition int
		says      string
	}{
		{aNewTask + "colluders = 3", 8, 0, 3, "strict", 4, "holds against three members, and goes on without two instead of three."},
		{aNewTask + "colluders = 2", 5, 0, 1, "strict", 3, "holds against two members, and goes on without one."},
		{aNewTask + "colluders = 7", 10, 0, 4, "strict", 8, "any eight other"},
		{aNewTask + "colluders = 33\nscheme = 'masked'", 100, 0, 49, "strict", 34, "34 hospitals are enough"},
		{aNewTask + "colluders = 3\nscheme = 'paillier'", 8, 0, 1, "strict", 4, "holds against three"},
		{aNewTask + "colluders = 3\nneeds = 6", 8, 0, 3, "strict", 4, "Six of the eight"},
		{network + "colluders = 3\nhelpers = ['a']", 8, 0, 3, "strict", 4, "holds against three"},
		{private + "colluders = 3", 8, 0, 3, "strict", 4, "full protection against up to three"},
		{aNewTask + "colluders = 1", 5, 0, 2, "safe", 3, "restored from a backup, one fewer"},
		{aNewTask + "colluders = 1", 6, 0, 2, "", 2, "Two hospitals are enough"},
		{aNewTask, 8, 0, 3, "", 2, "Two hospitals are enough"},

		// Earlier releases accepted these files, which keep their thresholds.
		{aNewTask + "colluders = 2", 4, 0, 1, "", 2, fallsShort},
		{aNewTask + "colluders = 3", 8, 1, 1, "", 1, fallsShort},
		{aNewTask + "colluders = 2\nsmallest_set = 4", 6, 0, 2, "", 2, fallsShort},
		{aNewTask + "colluders = 2\nneeds = 4", 6, 0, 2, "", 2, fallsShort},
		{aNewTask + "colluders = 2\nthresholds = {dropouts = 2}", 6, 0, 2, "", 2, fallsShort},
		{network + "colluders = 3\nscheme = 'masked'\nhelpers = ['a', 'b']", 8, 0, 3, "", 2, fallsShort},
		{private + "colluders = 3\nquorum = 'safe'", 8, 0, 3, "safe", 2, "full protection against any single hospital"},

		// These are refused.
		{aNewTask + "colluders = 4\nscheme = 'paillier'", 8, 0, 3, "", 0, "write at most 3"},
		{aNewTask + "colluders = 8\nscheme = 'paillier'", 40, 0, 7, "", 0, "write at most 7"},
		{aNewTask + "colluders = 6\nquorum = 'strict'", 8, 0, 3, "strict", 0, "at most 5"},
	} {
		roster := protocol.Thresholds{Parties: c.n, Liars: c.f, Dropouts: c.c}
		s, err := propose(t, c.text, roster)
		text := fmt.Sprint(err)
		coalition := 0
		if err == nil {
			text = fmt.Sprint(s.Brief(Members{Self: "Bern", Others: append(make([]string, c.n-3), "A", "B"), Thresholds: roster}))
			coalition = Coalition(s.Exposure(roster, 0))
		}

		if s.Quorum != c.quorum || coalition != c.coalition || !strings.Contains(text, c.says) || strings.Count(text, "work out Bern's") > 1 {
			t.Errorf("%+v: got quorum %q, a coalition of %d, and %s", c, s.Quorum, coalition, text)
		}
	}
}

func TestSuggestColluders(t *testing.T) {
	for _, c := range []struct {
		text string
		n, c int
		want string
	}{
		{aNewTask, 7, 2, ""},
		{aNewTask, 8, 3, "With colluders = 3 it would hold against three members, and go on without two instead of three."},
		{aNewTask, 100, 49, "With colluders = 33 it would hold against 33 members, and go on without 33 instead of 49."},
		{aNewTask + "scheme = 'paillier'", 40, 7, "With colluders = 7 it would hold against seven members, at no cost in dropouts."},
		{aNewTask + "colluders = 2", 8, 3, ""},
		{aNewTask + "smallest_set = 8", 8, 3, ""},
	} {
		roster := protocol.Thresholds{Parties: c.n, Dropouts: c.c}
		s, err := propose(t, c.text, roster)
		require.NoError(t, err)
		if got := SuggestColluders(s, roster); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
