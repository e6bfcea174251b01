package study

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/module"
	"consilium/internal/test/require"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

const layered = `[variable]
age = { range = [18, 110], step = 1 }
sex = { levels = ["f", "m"] }
weight = { range = [30, 300], step = 1 }
unused = { levels = ["no", "yes"] }
hiv = { label = "Ward", levels = ["no", "yes"] }
spared = { levels = ["no", "yes"], value = "age != 41 or hiv == 'no'" }
eligible = { levels = ["no", "yes"], value = "spared == 'yes'" }
[population]
cohort = "eligible == 'yes'"
`

func asks(keys, question string) string {
	return fmt.Sprintf("name = \"s\"\ndictionary = \"dictionary.toml\"\n%s\n[analysis]\nQ = %q\n", keys, question)
}

// settled parses a study for a federation of n hospitals with the default tolerance.
func settled(t *testing.T, text, dictionary string, n int) (*Study, protocol.Thresholds) {
	t.Helper()
	s, err := Parse([]byte(text), func(string) ([]byte, error) { return []byte(dictionary), nil })
	require.NoError(t, err)
	thresholds := protocol.Thresholds{Parties: n, Dropouts: max(0, scheme.MostDropouts(protocol.SchemeShamir, n, 0))}
	_, err = s.Settle(thresholds)
	require.NoError(t, err)
	return s, thresholds
}

const aNetwork = "nnet(sex ~ age, hidden = c(2))"

func TestExposure(t *testing.T) {
	for _, c := range []struct {
		text string
		n    int
		want Exposure
	}{
		{asks("", "table1(age)"), 4, Exposure{Aggregate: 4, Threshold: 3, Coalition: 3}},
		{asks("", aNetwork), 4, Exposure{Aggregate: 3, Threshold: 3, Coalition: 2}},
		{asks("smallest_set = 4", aNetwork), 4, Exposure{Aggregate: 4, Threshold: 3, Coalition: 3}},
		{asks(`scheme = "paillier"`, "table1(age)"), 4, Exposure{Aggregate: 4, Threshold: 2, Coalition: 2}},
		{asks(`helpers = ["a"]`, "table1(age)"), 4, Exposure{Aggregate: 3, Threshold: 3, Coalition: 2}},
		{asks(`helpers = ["a", "b"]`, aNetwork), 8, Exposure{Aggregate: 3, Threshold: 5, Coalition: 2}},
		{asks("scheme = \"shamir\"\ncolluders = 3", "table1(age)"), 12, Exposure{Aggregate: 12, Threshold: 4, Coalition: 4}},
		{asks("reveal = \"coefficients\"\nhelpers = [\"a\"]", "lm(age ~ sex)"), 3, Exposure{Aggregate: 2, Threshold: 2, Coalition: 2}},
		{"name = \"s\"\ntask = \"heart\"\nscheme = \"spdz\"\n[spdz]\nthreshold = 3\n", 5,
			Exposure{Aggregate: 5, Threshold: 3, Coalition: 3}},
	} {
		if s, thresholds := settled(t, c.text, layered, c.n); s.Exposure(thresholds, 0) != c.want {
			t.Errorf("%d hospitals: %+v, want %+v for\n%s", c.n, s.Exposure(thresholds, 0), c.want, c.text)
		}
	}
}

// Package protocol measures these coalitions, in the tests of published shares and of a second study.
func TestApproversReadTheCoalitionThatHolds(t *testing.T) {
	const (
		shamir   = "scheme = 'shamir'\n"
		masked   = "scheme = 'masked'\n"
		paillier = "scheme = 'paillier'\n"
		alone    = "If messages are lost, one hospital alone can be enough"
	)

	for _, c := range []struct {
		text      string
		roster    protocol.Thresholds
		coalition int
		says      string // the one sentence about lost messages or a second study, if any
	}{
		{asks(shamir, "table1(age)"), protocol.Thresholds{Parties: 7, Liars: 1}, 1, alone},
		{asks(shamir+"smallest_set = 7", aNetwork), protocol.Thresholds{Parties: 7, Liars: 1}, 1, alone},
		{asks(masked, "table1(age)"), protocol.Thresholds{Parties: 7, Liars: 1}, 2, "If messages are lost, any two other"},
		{asks("", aNetwork), protocol.Thresholds{Parties: 10, Liars: 2, Dropouts: 1}, 3, "If messages are lost, any three other"},
		{asks(paillier, "table1(age)"), protocol.Thresholds{Parties: 7, Liars: 1}, 4, ""},
		{asks(shamir, "table1(age)"), protocol.Thresholds{Parties: 7}, 4, ""},

		{asks(paillier+"quorum = 'safe'", aNetwork), protocol.Thresholds{Parties: 5, Dropouts: 1}, 3, "same model, two members that cheat"},
		{asks(paillier, aNetwork), protocol.Thresholds{Parties: 18, Dropouts: 8}, 2, "same model, one member that cheats"},
		{asks(shamir+"quorum = 'strict'\ncolluders = 3", aNetwork), protocol.Thresholds{Parties: 8, Dropouts: 3}, 4, "same model, two members"},
		{asks(masked+"quorum = 'strict'\ncolluders = 3", aNetwork), protocol.Thresholds{Parties: 8, Dropouts: 3}, 4, ""},
	} {
		s, err := Parse([]byte(c.text), func(string) ([]byte, error) { return []byte(layered), nil })
		require.NoError(t, err)
		_, err = s.Settle(c.roster)
		require.NoError(t, err)
		if got := s.Exposure(c.roster, 0).smallestCoalition(); got != c.coalition {
			t.Errorf("%+v: the coalition is %d, want %d for\n%s", c.roster, got, c.coalition, c.text)
		}

		k := s.RoundThresholds(c.roster).Openings()
		brief := s.Brief(Members{Self: "Dresden", Others: make([]string, c.roster.Parties-1), Thresholds: c.roster})
		for _, text := range []string{strings.Join(brief.Possible(), " "), s.Secrecy(c.roster, k, k-1)} {
			qualifies := strings.Contains(text, "are lost") || strings.Contains(text, "second study")
			if qualifies != (c.says != "") || !strings.Contains(text, c.says) {
				t.Errorf("%+v: approvers read %q, want %q for\n%s", c.roster, text, c.says, c.text)
			}
		}
	}
}

func briefAmongFour(t *testing.T, text string) (b Brief, all string) {
	s, four := settled(t, text, layered, 4)
	b = s.Brief(Members{Self: "Dresden", Others: []string{"Aachen", "Bern", "Chur"}, Thresholds: four})
	return b, fmt.Sprint(b)
}

func TestTheBriefPromisesNoMoreThanTheExposure(t *testing.T) {
	_, all := briefAmongFour(t, asks("", aNetwork))
	if strings.Contains(all, "all four") || !strings.Contains(all, "3 or more hospitals") || !strings.Contains(all, "any two other") {
		t.Errorf("a network continues without one hospital: %s", all)
	}
	if _, all = briefAmongFour(t, asks(`scheme = "paillier"`, "table1(age)")); !strings.Contains(all, "any two other") {
		t.Errorf("two hospitals can factor the key: %s", all)
	}
}

func TestTheBriefNamesEveryVariableRead(t *testing.T) {
	b, all := briefAmongFour(t, asks("population = \"cohort\"\ncomplete = [\"weight\"]", "table1(sex)"))
	slices.Sort(b.Items)
	if !slices.Equal(b.Items, []string{"age", "eligible", "sex", "spared", "ward", "weight"}) {
		t.Errorf("it uses %q", b.Items)
	}
	for _, want := range []string{"Ward (hiv): no, yes", "age != 41"} {
		if !strings.Contains(all, want) {
			t.Errorf("%q is missing in %s", want, all)
		}
	}
}

func TestRepeatsComparesDefinitions(t *testing.T) {
	text := asks(`population = "cohort"`, "table1(sex)")
	s, _ := settled(t, text, layered, 4)
	for dictionary, same := range map[string]bool{
		strings.NewReplacer("[30, 300]", "[20, 300]", "Ward", "HIV").Replace(layered): true,
		strings.Replace(layered, "41", "42", 1):                                       false,
	} {
		if earlier, _ := settled(t, text, dictionary, 4); (s.Repeats(earlier) != nil) != same {
			t.Errorf("repeats %q with\n%s", s.Repeats(earlier), dictionary)
		}
	}
}

// The table in SECURITY.md has "smallest aggregate / smallest coalition" for each kind of study and number of hospitals, and the
// smallest coalition that equivocates. Package protocoltest measures the latter.
func TestSecurityPageStatesTheExposure(t *testing.T) {
	page, err := os.ReadFile(filepath.Join(module.Root(t), "SECURITY.md"))
	require.NoError(t, err)

	following := func(e Exposure) string { return fmt.Sprintf("%d / %d", e.Aggregate, e.Coalition) }
	equivocating := func(e Exposure) string { return fmt.Sprint(cmp.Or(e.Equivocating, e.Coalition)) }
	const safe, paillier = "quorum = 'safe'\n", "scheme = 'paillier'\n"
	for _, c := range []struct {
		name, text string
		cell       func(Exposure) string
	}{
		{"statistics, `shamir` or `masked`", asks(safe, "table1(age)"), following},
		{"statistics, `paillier`", asks(safe+paillier, "table1(age)"), following},
		{"on shares (`spdz`, `reveal`)", asks(`reveal = "coefficients"`, "lm(age ~ sex)"), following},
		{"training, safe quorum", asks(safe, aNetwork), following},
		{"training, safe quorum", asks(safe+paillier, aNetwork), following},
		{"training, majority", asks("", aNetwork), following},
		{"training, majority", asks(paillier, aNetwork), following},
		{"equivocating, safe quorum", asks(safe, aNetwork), equivocating},
		{"equivocating, majority", asks("", aNetwork), equivocating},
	} {
		row := "| " + c.name + " |"
		for _, n := range []int{3, 4, 5, 6, 7, 8, 10, 16} {
			s, thresholds := settled(t, c.text, layered, n)
			row += " " + c.cell(s.Exposure(thresholds, 0)) + " |"
		}
		if !strings.Contains(string(page), row+"\n") {
			t.Errorf("SECURITY.md lacks the row\n%s", row)
		}
	}
}

func TestTheBriefSaysThatEightHoldersCanFactorTheKey(t *testing.T) {
	s, err := New(Study{Task: "synthetic", Scheme: protocol.SchemePaillier})
	require.NoError(t, err)

	const want = "Only 16 of the 20 hospitals hold shares of the encryption key. Any eight of them together can factor the key"
	for n, says := range map[int]bool{16: false, 20: true} {
		brief := fmt.Sprint(s.Brief(Members{Self: "Dresden", Thresholds: protocol.Thresholds{Parties: n, Dropouts: 7}}))
		if strings.Contains(brief, want) != says || strings.Contains(brief, "hold shares") != says {
			t.Errorf("among %d: %s", n, brief)
		}
	}
}
