package study

import (
	"fmt"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/study/defaults"
	"consilium/protocol"
)

const (
	aTraining        = "name = 's'\ntask = 'synthetic'\n"
	aPrivateTraining = aTraining + "trainer = 'fedsgd'\n[privacy]\nepsilon = 3\n"
)

func parseLayered(t *testing.T, text []byte) *Study {
	t.Helper()
	s, err := Parse(text, func(string) ([]byte, error) { return []byte(layered), nil })
	require.NoError(t, err)
	return s
}

func TestWhichProposalsGetTheSafeQuorum(t *testing.T) {
	for _, c := range []struct {
		text    string
		n, f, c int
		want    bool
	}{
		{aTraining, 5, 0, 1, true},
		{aTraining, 7, 0, 0, true},
		{"\ufeff" + aTraining, 5, 0, 1, true},
		{"needs = 3\n" + aTraining, 5, 0, 1, true},
		{"scheme = 'paillier'\n" + aTraining, 5, 0, 1, true},
		{"scheme = 'shamir'\ncolluders = 2\n" + aTraining, 8, 0, 3, true},
		{asks("", "table1(age)"), 5, 0, 1, true},
		{asks("helpers = ['a']", aNetwork), 5, 0, 1, true},
		{asks("helpers = ['a', 'b']", aNetwork), 5, 0, 1, true},

		// The roster's c is lowered only for a private study whose file does not count on it.
		{aTraining, 5, 0, 2, false},
		{aPrivateTraining, 5, 0, 2, true},
		{"needs = 4\n" + aPrivateTraining, 5, 0, 2, true},
		{"needs = 3\n" + aPrivateTraining, 5, 0, 2, false},
		{aPrivateTraining + "[thresholds]\ndropouts = 2\n", 5, 0, 2, false},
		{"smallest_set = 3\n" + aPrivateTraining, 5, 0, 2, false},
		{"smallest_set = 3\n" + aTraining, 5, 0, 1, false},
		{"quorum = 'majority'\n" + aPrivateTraining, 5, 0, 1, false},

		// The key would change nothing, and keep earlier releases out.
		{aPrivateTraining, 3, 0, 1, false},
		{aPrivateTraining, 6, 0, 2, false},
		{aPrivateTraining, 7, 1, 1, false},
		{"colluders = 2\n" + aTraining, 6, 0, 2, false},
		{"scheme = 'spdz'\n" + aTraining, 5, 0, 1, false},
	} {
		roster := protocol.Thresholds{Parties: c.n, Liars: c.f, Dropouts: c.c}
		s := parseLayered(t, []byte(c.text))
		if got := s.DefaultsToSafeQuorum(roster); got != c.want || s.RoundThresholds(roster) != roster {
			t.Errorf("%+v: %v, and without the key its rounds have %+v", c, got, s.RoundThresholds(roster))
		}
		if !c.want {
			continue
		}

		proposed := parseLayered(t, defaults.WithSafeQuorum(s.Text()))
		_, err := proposed.Settle(roster)
		require.NoError(t, err)
		if !proposed.RoundThresholds(roster).SafeQuorum || proposed.Exposure(roster, 0).Equivocating == 1 ||
			proposed.DefaultsToSafeQuorum(roster) {
			t.Errorf("%+v is proposed as %q", c, proposed.Text())
		}
	}
}

func TestTheQuorumDecidesOnApprovalsNoiseAndWhatApproversRead(t *testing.T) {
	roster := protocol.Thresholds{Parties: 5, Dropouts: 2}
	for _, c := range []struct {
		key               string
		approvals, noises int
		exposure          Exposure
		says              []string
	}{
		{"", 3, 2, Exposure{Aggregate: 3, Threshold: 3, Coalition: 2, Equivocating: 1},
			[]string{"One hospital alone is enough", `quorum = "safe"`}},
		{"quorum = 'safe'\n", 4, 3, Exposure{Aggregate: 4, Threshold: 4, Coalition: 3},
			[]string{"4 or more hospitals", "Four of the five members", "continues without one member, and pauses without two"}},
	} {
		s := parseLayered(t, []byte(c.key+"needs = 3\n"+aPrivateTraining))
		_, err := s.Settle(roster)
		require.NoError(t, err)
		program, err := s.Program(roster)
		require.NoError(t, err)
		if s.Approvals(roster) != c.approvals || program.Plan().Private.Noises != c.noises || s.Exposure(roster, 0) != c.exposure {
			t.Errorf("%q: %d approvals, %+v, %+v", c.key, s.Approvals(roster), program.Plan().Private, s.Exposure(roster, 0))
		}

		brief := fmt.Sprint(s.Brief(Members{Self: "Bern", Others: []string{"A", "B", "C", "D"}, Thresholds: roster}))
		for _, want := range c.says {
			if !strings.Contains(brief, want) {
				t.Errorf("%q: %q is missing in %s", c.key, want, brief)
			}
		}
	}
}

func TestAQuorumThatDoesNotFitIsRefused(t *testing.T) {
	if _, err := Parse([]byte(aTraining+"quorum = 'all'\n"), nil); err == nil || !strings.Contains(err.Error(), "line 3: quorum") {
		t.Errorf("an unknown quorum: %v", err)
	}

	for keys, want := range map[string]string{
		"smallest_set = 3\n":            "from 4 to 5 in this federation with the safe quorum",
		"thresholds = {dropouts = 0}\n": "assumes 0 liars and 0 dropouts",
		"thresholds = {dropouts = 3}\n": "assumes 0 liars and 3 dropouts",
		"thresholds = {dropouts = 1}\n": "<nil>",
		"thresholds = {dropouts = 2}\n": "<nil>",
	} {
		s := parseLayered(t, []byte("quorum = 'safe'\n"+keys+aTraining))
		if _, err := s.Settle(protocol.Thresholds{Parties: 5, Dropouts: 2}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: %v, want %s", keys, err, want)
		}
	}
}
