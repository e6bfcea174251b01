package study

import (
	"strings"
	"testing"

	"consilium/node/study/defaults"
)

func TestWhichProposalsKeepTheFullestSet(t *testing.T) {
	const dictionary = "[variable]\na = { range = [0, 9], step = 1 }\nb = { levels = ['no', 'yes'] }\n"
	parse := func(text []byte) (*Study, error) {
		return Parse(text, func(string) ([]byte, error) { return []byte(dictionary), nil })
	}
	asks := func(keys, call string) []byte {
		return []byte(keys + "name = 's'\ndictionary = 'd.toml'\n[analysis]\nq = '" + call + "'\n")
	}
	const network = "nnet(b ~ a, hidden = 2)"

	for keys, want := range map[string]bool{"": true, "best = 'last'\n": false, "selection = 'votes'\n": false, "privacy.epsilon = 3\n": false} {
		if s, err := parse(asks(keys, network)); err != nil || s.DefaultsToFullest() != want {
			t.Errorf("%q: %v", keys, err)
		}
	}
	if s, err := parse(defaults.WithFullest(asks("", network))); err != nil || s.Selection != SelectionFullest || s.DefaultsToFullest() {
		t.Errorf("the proposal: %v", err)
	}

	for _, text := range [][]byte{asks("selection = 'all'\n", network), asks("selection = 'votes'\n", "table1(a ~ b)")} {
		if _, err := parse(text); err == nil || !strings.Contains(err.Error(), "line 1: selection") {
			t.Errorf("%s: %v", text, err)
		}
	}
}
