package page

import (
	"html"
	"regexp"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/nodetest"
	"consilium/node/record"
	"consilium/node/service"
	"consilium/node/study/proposal"
)

// proposeOnAges proposes a study of the house's table, and returns its approval and the text of its page.
func (h *house) proposeOnAges(text string) (shown *service.Shown, page string) {
	id := h.propose(map[string][]byte{
		proposal.StudyFile: []byte("dictionary = 'd.toml'\n" + text),
		"d.toml":           []byte("[variable]\nage = { range = [0, 120], step = 1 }\nsex = { levels = ['m', '<tt>f'] }\n"),
	}, "L. Keller")
	shown, err := h.pages.service.Read(h.t.Context(), id, "")
	require.NoError(h.t, err)

	page = h.read("/studies/"+id, h.signIn(h.invite("Reader of "+shown.Name, false)))
	page = regexp.MustCompile(`(?s)<details.*?</details>|</?code>`).ReplaceAllString(page, "")
	return shown, html.UnescapeString(page)
}

const (
	defaultTraining = "name = 'private'\nanalysis.Q = 'nnet(sex ~ ., adaptive = TRUE, revision = 6)'\nprivacy.epsilon = 3\n"
	exactQuestion   = "name = 'exact'\nanalysis.Q = 'table1(age)'\n"
)

func TestThePageHasWhatTheTerminalHas(t *testing.T) {
	h := newHouse(t, Settings{})
	audit, err := record.Open(h.home)
	require.NoError(t, err)
	round := uint64(0)
	require.NoError(t, audit.Append(record.Event{
		Kind: record.Round, Study: "first", Hash: "1", Round: &round, Included: []string{"h1", "h2", "h3"}, Values: 9,
	}))
	require.NoError(t, audit.Close())

	for text, facts := range map[string][]string{
		defaultTraining: {"1 earlier study used your patients", "This study uses up to 18 %, leaving enough for 4 more", "epsilon = 3)"},
		exactQuestion:   {"1 earlier study used your patients", "compares the exact results"},
	} {
		shown, page := h.proposeOnAges(text)
		for _, fact := range facts {
			if !strings.Contains(shown.Provenance.Short, fact) {
				t.Errorf("the terminal lacks %q:\n%s", fact, shown.Provenance.Short)
			}
		}

		for _, line := range shown.Short {
			if slices.Contains([]string{"Decisions", "Shown to all"}, line.Title) { // a list of the hospitals; behind a disclosure
				continue
			}
			for sentence := range strings.SplitSeq(line.Text, "\n") {
				if sentence = strings.TrimLeft(sentence, "123. "); !strings.Contains(page, sentence) {
					t.Errorf("the page of %s lacks %q", shown.Name, sentence)
				}
			}
		}
	}
}

func TestTheApprovalOfTheDefaultTrainingIsShort(t *testing.T) {
	const room = 15 // words for ten inputs with ordinary labels, in place of the one here
	for _, hospitals := range []int{3, 4, 5} {
		shown, _ := newHouseIn(t, nodetest.Honest(t, hospitals), Settings{}).proposeOnAges(defaultTraining)
		text := shown.Provenance.Short
		if n := len(strings.Fields(text)); n > 215-room {
			t.Errorf("%d words among %d hospitals:\n%s", n, hospitals, text)
		}

		for part, want := range map[string]int{
			"epsilon = 3": 1, "patients in all": 1, "at two hospitals": 1, "epsilon = 6.6": 1, "not cover the dictionary": 1, "does not hide": 0,
			"no purpose given": 1, "noisy totals can be inferred": min(1, hospitals-3),
		} {
			if got := strings.Count(text, part); got != want {
				t.Errorf("got %q %d times, want %d:\n%s", part, got, want, text)
			}
		}
		same(t, strings.Contains(shown.Text, "does not hide which hospitals take part"), true)
	}
}
