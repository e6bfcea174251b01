package study

import (
	"strings"
	"testing"
)

func TestKeysOnAbsencesAreRefusedWhereTheyHaveNoEffect(t *testing.T) {
	const (
		dictionary = "[variable]\na = { range = [0, 9], step = 1 }\nb = { levels = ['no', 'yes'] }\n"
		asks       = "name = 's'\ndictionary = 'd.toml'\nanalysis.q = "
		network    = asks + "'nnet(b ~ a, hidden = 2)'"
	)

	for text, want := range map[string]string{
		"stopping = 'never'\n" + network:                `line 1: stopping = "never" is unknown`,
		"stopping = 'all'\ntask = 'synthetic'":          "line 1: stopping needs",
		"carry = true\ntask = 'synthetic'":              "line 1: carry = true needs",
		"carry = true\n" + asks + "'nnet(b ~ a)'":       "line 1: carry = true needs",
		"carry = true\nprivacy.epsilon = 3\n" + network: "line 1: carry = true needs",
		"carry = true\nreveal = 'answer'\n" + network:   "line 1: carry = true needs",
	} {
		_, err := Parse([]byte(text), func(string) ([]byte, error) { return []byte(dictionary), nil })
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}
