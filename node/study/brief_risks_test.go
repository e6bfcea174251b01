package study

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"consilium/internal/base/words"
	"consilium/internal/test/require"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

const generatedCall = `nnet(sex ~ . - spared - eligible, decay = 1, missing = "typical", simplify = TRUE, tolerant = TRUE, split = "rows")`

// approvable has a study of each kind, without the keys that come before it.
var approvable = map[string]string{
	"generated":  asks("", generatedCall),
	"adaptive":   asks("", "nnet(sex ~ ., adaptive = TRUE, revision = 6)") + withEpsilon,
	"mean":       asks("", "nnet(weight ~ age, missing = mean)"),
	"question":   asks("", "lm(weight ~ age)"),
	"noisy":      asks("", "table(sex, hiv)") + withEpsilon,
	"on shares":  asks(`reveal = "coefficients"`, "lm(weight ~ age)"),
	"task":       "task = \"synthetic\"\n",
	"program":    "name = \"s\"\ndictionary = \"dictionary.toml\"\n" + withProgram,
	"no table":   "name = \"s\"\n" + withProgram,
	"private":    "name = \"s\"\ndictionary = \"dictionary.toml\"\n" + withProgram + withEpsilon,
	"validation": "name = \"s\"\n" + withProgram + "validate = true\n",
}

// settleAmong returns a study as Bern sees it among so many hospitals, or nil if it cannot run there.
func settleAmong(text string, n int) (*Study, Members) {
	m := Members{Self: "Bern", Proposer: "H1", Thresholds: protocol.Thresholds{Parties: n, Dropouts: max(0, scheme.MostDropouts(protocol.SchemeShamir, n, 0))}}
	for i := range n - 1 {
		m.Others = append(m.Others, fmt.Sprint("H", i+1))
	}

	s, err := Parse([]byte(text), func(name string) ([]byte, error) {
		if name == "program.toml" {
			return []byte(clippingProgram), nil
		}
		return []byte(layered), nil
	})
	if err == nil {
		_, err = s.Settle(m.Thresholds)
	}
	if err != nil {
		return nil, m
	}
	return s, m
}

func synopsisOf(t *testing.T, text, proposer string) Synopsis {
	t.Helper()
	s, m := settleAmong(text, 4)
	if s == nil {
		t.Fatalf("four hospitals cannot run:\n%s", text)
	}
	m.Proposer = proposer
	return s.Synopsis(m)
}

func TestEveryStudyHasAtMostThreeRisksWhoseRemediesWork(t *testing.T) {
	for name, text := range approvable {
		runs := 0
		for _, keys := range []string{
			"", `scheme = "shamir"`, `scheme = "masked"`, `scheme = "paillier"`, `quorum = "safe"`, `helpers = ["h1"]`, `helpers = ["bern"]`,
		} {
			for _, n := range []int{2, 3, 4, 5, 6, 9} {
				if s, m := settleAmong(keys+"\n"+text, n); s != nil {
					runs++
					t.Run(fmt.Sprint(name, " ", keys, " ", n), func(t *testing.T) { checkRisks(t, s, m, keys+"\n"+text) })
				}
			}
		}
		if runs == 0 {
			t.Errorf("no federation can run the study %q", name)
		}
	}
}

var (
	raising = regexp.MustCompile(`H1 can raise that from \w+ to (\w+) \((.*?)\)\.`)
	waiting = regexp.MustCompile(`wait for all hospitals \((.*?)\),`)
	remedy  = regexp.MustCompile(`H1 can |[Nn]o setting|Approve only|can withhold|Only differential|data team|must not side`)
)

func checkRisks(t *testing.T, s *Study, m Members, text string) {
	b := s.Synopsis(m)
	if len(b.Risks) < 1 || len(b.Risks) > 3 {
		t.Errorf("%d risks: %q", len(b.Risks), b.Risks)
	}
	for _, lines := range b.Risks {
		if !remedy.MatchString(lines[len(lines)-1]) {
			t.Errorf("%q does not end with a remedy", lines)
		}
	}

	shown := fmt.Sprint(b)
	for _, risk := range s.Brief(m).Risks {
		if n := strings.Count(shown, risk.Short); risk.Long == "" || risk.Short != "" && n != 1 {
			t.Errorf("the first screen has %q %d times, and the whole text has %q", risk.Short, n, risk.Long)
		}
	}

	if risks := fmt.Sprint(b.Risks); strings.Contains(risks, "smallest_set") || strings.Contains(risks, "colluders") {
		t.Errorf("the first screen has a key of the study file: %q", b.Risks)
	}
	whole := strings.Join(s.Brief(m).Possible(), " ")
	if strings.Contains(shown, "can raise that") != raising.MatchString(whole) {
		t.Errorf("the whole text lacks the keys of a remedy: %s", whole)
	}

	// Each remedy is written into the study, as its proposer would.
	with := func(keys string) *Study {
		if strings.Contains(keys, "quorum") {
			text = strings.Replace(text, `quorum = "safe"`, "", 1)
		}
		mended, _ := settleAmong(strings.ReplaceAll(keys, ", ", "\n")+"\n"+text, m.Thresholds.Parties)
		if mended == nil {
			t.Fatalf("the study cannot have %s", keys)
		}
		return mended
	}
	if keys := waiting.FindStringSubmatch(whole); keys != nil && with(keys[1]).absenceRisks(m) != nil {
		t.Errorf("an absence is a risk in spite of %s", keys[1])
	}
	if claim := raising.FindStringSubmatch(whole); claim != nil {
		mended := with(claim[2])
		needed := mended.exposure(m).smallestCoalition()
		if s.Samples() {
			needed = min(needed, cmp.Or(mended.Colluders, 1)+1)
		}
		if words.Number(needed) != claim[1] {
			t.Errorf("with %s it takes %d hospitals, and not %s", claim[2], needed, claim[1])
		}
	}
}

func TestARiskHasTheRemedyThatSuitsItsStudy(t *testing.T) {
	const byNoise, notAsItStands = "Chur can prevent that by differential privacy", "cannot have it as it stands"
	for text, want := range map[string][]string{
		"scheme = 'paillier'\n" + approvable["generated"]: {byNoise, "wait for all.", "Under Paillier, no setting"},
		"scheme = 'masked'\n" + approvable["generated"]:   {byNoise, "wait for all.", "from two to three."},
		"smallest_set = 4\n" + approvable["generated"]:    {byNoise, "do not have.\nNo setting"},
		"helpers = ['h1']\n" + approvable["generated"]:    {byNoise, "No setting"},
		approvable["program"]:                             {byNoise, "misses a round", "from two to three"},
		approvable["no table"]:                            {notAsItStands, "misses a round", "from two to three"},
		approvable["adaptive"]:                            {"weaken the noise.\nChur can raise that from two to three."},
		approvable["noisy"]:                               {"No setting"},
		approvable["question"]:                            {"several studies", "No setting"},
	} {
		has := func(lines []string, part string) bool { return strings.Contains(strings.Join(lines, "\n"), part) }
		if got := synopsisOf(t, text, "Chur").Risks; !slices.EqualFunc(got, want, has) {
			t.Errorf("%s\ngot %q, want risks with %q", text, got, want)
		}
	}
}

func TestWhatIsSpecialToAStudyStaysInItsSynopsis(t *testing.T) {
	for _, c := range []struct {
		text, proposer, part string
		isShown              bool
	}{
		{approvable["generated"], "Chur", "nnet(", false},
		{approvable["generated"], "Chur", "18 to 110", false},
		{approvable["adaptive"], "Chur", "(calculated: ", true},
		{asks("", strings.Replace(generatedCall, "tolerant = TRUE", "subset = age == 87", 1)), "Chur", "nnet(", true},
		{asks("", strings.Replace(generatedCall, "sex", "I(age > 86)", 1)), "Chur", "age > 86", true},
		{approvable["mean"], "Chur", "nnet(weight ~ age, missing = mean)", true},
		{approvable["generated"], "Bern", leftOutRisk, true},
		{approvable["generated"], "Chur", leftOutRisk, false},
		{approvable["adaptive"], "Chur", "differential privacy, epsilon = 3)", true},
		{approvable["adaptive"], "Chur", "is protected less (epsilon = 6.6)", true},
		{approvable["adaptive"], "Chur", "more than 63 of 100 cases", true},
		{approvable["adaptive"], "Chur", "does not cover the dictionary", true},
		{approvable["adaptive"], "Chur", "does not hide", false},
		{approvable["adaptive"] + "delta = 1e-4\n", "Chur", "delta = 0.0001", true},
		{approvable["noisy"], "Chur", "is protected less (epsilon = 6.6)", true},
		{approvable["private"], "Chur", "is protected less.", true}, // four times rho does not hold for sampled steps
		{approvable["program"], "Chur", "A malicious program", true},
		{approvable["program"], "Chur", "The program decides", true},
		{"scheme = 'paillier'\n" + approvable["program"], "Chur", "only encrypted (Paillier). Only totals over 3 or more hospitals", true},
		{"scheme = 'masked'\n" + approvable["question"], "Chur", "random masks, which cancel out in the total. Only totals over all four", true},
	} {
		if got := fmt.Sprint(synopsisOf(t, c.text, c.proposer)); strings.Contains(got, c.part) != c.isShown {
			t.Errorf("%s\nwant %q: %v, in %s", c.text, c.part, c.isShown, got)
		}
	}

	s, err := Parse([]byte(asks(`population = "cohort"`, "lm(weight ~ age)")), func(string) ([]byte, error) { return []byte(layered), nil })
	require.NoError(t, err)
	_, m := settleAmong("", 4)
	if got, want := s.Synopsis(m).Items, s.Brief(m).Items[2:]; !slices.Equal(got, want) || len(got) == 0 {
		t.Errorf("beside the question's own, the study reads %q, want %q", got, want)
	}
	if got := synopsisOf(t, asks("", "nnet(I(age > 86) ~ sex)"), "Chur").Items; len(got) > 0 {
		t.Errorf("the question names all that it reads, but the synopsis adds %q", got)
	}
}

func TestOnlyAJointKeyIsSaidToBeNobodysAlone(t *testing.T) {
	s := &Study{Scheme: "paillier"}
	for want, m := range map[string]Members{"no hospital has alone": {}, "one party made": {DealtKey: true}, "test key": {TestKey: true}} {
		if got := s.describeScheme(m); !strings.Contains(got, want) || strings.Contains(got, "alone") != strings.Contains(want, "alone") {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
