package study

import (
	"fmt"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/study/defaults"
	"consilium/protocol"
)

func completeQuestions(t *testing.T, keys string) (written, completed *Study, err error) {
	read := func(string) ([]byte, error) {
		return []byte("[variable]\nage = {range = [18, 110], step = 1}\nsex = {levels = ['f', 'm']}\n"), nil
	}
	written, err = Parse([]byte("name = 's' # (draft)\ndictionary = 'd.toml'\n"+keys), read)
	require.NoError(t, err)
	completed, err = Complete(written, Federation{Thresholds: protocol.Thresholds{Parties: 4}}, read)
	return written, completed, err
}

func TestANewNetworkGetsItsOptionsWhereTheyAreAllowed(t *testing.T) {
	const all = `, split = "rows", redraw = TRUE, fullest = TRUE)`
	for keys, want := range map[string]string{
		`analysis = {Q = 'nnet(sex ~ age)'}`:                             "nnet(sex ~ age" + all,
		`analysis.Q = "summary(nnet(sex ~ log(age)))"`:                   "summary(nnet(sex ~ log(age)" + all + ")",
		"[analysis]\nA = 'nnet(sex ~ age)'\nQ = '''\nnnet(sex ~ age)'''": "nnet(sex ~ age" + all,
		`analysis.Q = 'nnet(sex ~ age, redraw = T)'`:                     `nnet(sex ~ age, redraw = T, split = "rows", fullest = TRUE)`,
		`analysis.Q = 'nnet(sex ~ age, optimizer = "carried-lbfgs")'`:    `nnet(sex ~ age, optimizer = "carried-lbfgs", split = "rows")`,
		`analysis.Q = 'nnet(sex ~ age, rate = 0.1)'`:                     `nnet(sex ~ age, rate = 0.1, optimiser = "adam"` + all,
		`analysis.Q = 'nnet(sex ~ age, rate = 0.1, epochs = 2)'`:         `nnet(sex ~ age, rate = 0.1, epochs = 2` + all,
		`analysis.Q = 'nnet(sex ~ age, rate = 1, optimizer = sgd)'`:      `nnet(sex ~ age, rate = 1, optimizer = sgd` + all,
		"privacy.epsilon = 3\nanalysis.Q = 'nnet(sex ~ age, rate = 1)'":  `nnet(sex ~ age, rate = 1, optimiser = "adam")`,
		"reveal = 'answer'\nanalysis.Q = 'nnet(sex ~ age, rate = 1)'":    `nnet(sex ~ age, rate = 1, split = "rows")`,
		"reveal = 'answer'\nanalysis.Q = 'nnet(sex ~ age)'":              `nnet(sex ~ age, split = "rows")`,
		"privacy.epsilon = 3\nanalysis.Q = 'nnet(sex ~ age)'":            "nnet(sex ~ age)",

		"privacy.epsilon = 3\nanalysis.Q = 'nnet(sex ~ age, adaptive = T)'":             "nnet(sex ~ age, adaptive = T, revision = 6)",
		"privacy.epsilon = 3\nanalysis.Q = 'nnet(sex ~ age, revision=3, adaptive = T)'": "nnet(sex ~ age, revision = 6, adaptive = T)",

		"analysis.A = 'nnet(sex ~ age)'\nanalysis.Q = 'lm(age ~ sex)'": "lm(age ~ sex)",
	} {
		written, s, err := completeQuestions(t, keys)
		require.NoError(t, err)
		if s.Analysis["Q"] != want || !defaults.IsProposalOf(s.Text(), written.Text()) {
			t.Errorf("want %s, and a proposal of the written file:\n%s", want, s.Text())
		}
	}
}

func TestANewStudyCannotHaveARetiredMethod(t *testing.T) {
	_, _, err := completeQuestions(t, "analysis.Q = 'nnet(sex ~ age, missing = mean)'")
	if !strings.Contains(fmt.Sprint(err), `write missing = "typical"`) {
		t.Errorf("got %v, want the replacement", err)
	}
}
