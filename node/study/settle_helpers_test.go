package study

import (
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol"
)

// Members without patients help only where nothing but coefficients opens, and two hospitals with patients remain.
func TestHelpersAreAllowedOnlyForQuestions(t *testing.T) {
	three := protocol.Thresholds{Parties: 3}
	for _, c := range []struct{ head, question, want string }{
		{"reveal = \"coefficients\"\nhelpers = [\"uni\"]\n", "lm(age ~ sex)", ""},
		{"reveal = \"coefficients\"\nhelpers = [\"uni\"]\n", "table1(age ~ sex)", "reveals sums over all hospitals"},
		{"helpers = [\"uni\"]\n", "lm(age ~ sex)", "write reveal = \"coefficients\" into the study"},
		{"helpers = [\"uni\"]\n", "table1(age ~ sex)", "invite a third hospital"},
		{"reveal = \"coefficients\"\nhelpers = [\"uni\", \"uni\"]\n", "lm(age ~ sex)", "line 3: helpers: a member is named twice"},
		{"reveal = \"coefficients\"\nhelpers = [\"uni\", \"ethics\"]\n", "lm(age ~ sex)", "leaves 1 hospital with patients"},
	} {
		s, err := Parse([]byte("name = \"s\"\n"+c.head+"dictionary = \"d.toml\"\n[analysis]\na = \""+c.question+"\"\n"), beside(dictionary))
		if err == nil {
			_, err = s.Settle(three)
		}
		if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s%s: %v", c.head, c.question, err)
		}
	}
}

// Every member adds its part of the noise, and no reader knows the parts of more than the colluders.
func TestAQuestionWithNoiseCountsTheNoiseOfItsHelper(t *testing.T) {
	s, err := Parse([]byte("name = \"s\"\nhelpers = [\"uni\"]\ndictionary = \"d.toml\"\n[analysis]\na = \"lm(age ~ sex)\"\n[privacy]\n"+
		"epsilon = 1\n"), beside(dictionary))
	require.NoError(t, err)

	noisy, err := s.Noisy(protocol.Thresholds{Parties: 4})
	require.NoError(t, err)
	if noisy.Certain != 3 || noisy.Hospitals-noisy.Helpers != 3 {
		t.Errorf("the noise is %+v, want three certain parts, and three hospitals with patients", noisy.Noise)
	}
	if _, err := s.Settle(protocol.Thresholds{Parties: 3}); err == nil {
		t.Error("two hospitals and a helper may open a sum")
	}
}

// TestBriefOfAnAnswer: where no step opens, patients' records are on shares, and people read that.
func TestBriefOfAnAnswer(t *testing.T) {
	s, err := Parse([]byte("name = \"s\"\nreveal = \"answer\"\nhelpers = [\"uni\"]\ndictionary = \"d.toml\"\n[analysis]\n"+
		"a = \"glm(sex ~ age, binomial)\"\n"), beside(dictionary))
	require.NoError(t, err)
	three := protocol.Thresholds{Parties: 3}
	_, err = s.Settle(three)
	require.NoError(t, err)
	b := s.Brief(Members{Self: "Bern", Others: []string{"Aachen", "Uni"}, Thresholds: three})
	if !strings.Contains(b.Leaves, "The records of Bern's patients, split into secret shares") ||
		!strings.Contains(b.Possible()[0], "they can work out Bern's records") {
		t.Errorf("%q, %q", b.Leaves, b.Possible())
	}
}

// TestBriefOfHelpers: each member reads what it sends, and which hospitals it has to trust.
func TestBriefOfHelpers(t *testing.T) {
	s, err := Parse([]byte("name = \"s\"\nreveal = \"coefficients\"\nhelpers = [\"uni\"]\ndictionary = \"d.toml\"\n[analysis]\n"+
		"a = \"lm(age ~ sex)\"\n"), beside(dictionary))
	require.NoError(t, err)
	for self, want := range map[string][]string{
		"Bern": {"No patient's record leaves Bern.", "over the patients of Aachen and Bern together",
			"Uni helps to compute without patients, and sees the results, too.",
			"If Aachen and Uni combine their secret shares, they can work out Bern's totals.",
			"If Aachen cheats in its own numbers, it can learn something about single patients of Bern."},
		"Uni": {"No data of patients leave Uni. It only helps to compute", "over the patients of Aachen and Bern together",
			"it must not side with any"},
	} {
		m := Members{Self: self, Others: []string{"Aachen"}, Thresholds: protocol.Thresholds{Parties: 3}}
		m.Others = append(m.Others, "Uni")
		if self == "Uni" {
			m.Others = []string{"Aachen", "Bern"}
		}
		b := s.Brief(m)
		text := strings.Join(append(append([]string{b.Leaves}, b.Seen...), b.Possible()...), "\n")
		for _, sentence := range want {
			if !strings.Contains(text, sentence) {
				t.Errorf("%s does not read %q:\n%s", self, sentence, text)
			}
		}
	}
}
