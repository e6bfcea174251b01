package repeat

import (
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/study"
)

func parse(t *testing.T, text string) *study.Study {
	const program = "method = 'fit'\nmetrics = ['loss']\n[[tensor]]\nname = 'w'\ndtype = 'F32'\n[[file]]\nname = 'train.py'\ntext = 'pass'\n"
	files := map[string]string{
		"p.toml":        program,
		"repacked.toml": "audits_rows = true\n" + program,
		"edited.toml":   strings.Replace(program, "pass", "fit()", 1),
		"d.toml": "[variable]\nage = { range = [0, 120] }\nbmi = { range = [9, 90] }\nsex = { levels = ['f', 'm'] }\n" +
			"stage = { levels = ['I', 'II', 'III'] }\n",
	}

	s, err := study.Parse([]byte("name = 'pilot'\n"+text), func(name string) ([]byte, error) { return []byte(files[name]), nil })
	require.NoError(t, err)
	return s
}

func TestRetraces(t *testing.T) {
	const (
		task    = "task = 'synthetic'\n"
		program = "[program]\nfile = 'p.toml'\n"
		cosine  = program + "schedule = 'cosine'\n"
		network = "dictionary = 'd.toml'\n[analysis]\nQ = 'nnet(sex ~ age, hidden = 2"
		fast    = "Fast = 'nnet(sex ~ age, hidden = 2, rate = 0.5)'"
	)

	for name, c := range map[string]struct {
		a, b string
		want bool
	}{
		"a longer task":               {task, task + "rounds = 77", true},
		"a carrying network":          {network + ")'", "carry = true\n" + network + ")'", false},
		"beside one that never does":  {network + ")'\n" + fast, "carry = true\n" + network + ")'\n" + fast, true},
		"a task with another rate":    {task, task + "rate = 0.07", false},
		"two fits by newton":          {task + "trainer = 'newton'", task + "trainer = 'newton'", false},
		"a network that keeps last":   {network + ")'", network + `, best = "last")'`, true},
		"a longer program":            {program, "rounds = 77\n" + program, true},
		"a program packed again":      {program, "[program]\nfile = 'repacked.toml'", true},
		"a program with another seed": {program, "seed = 7\n" + program, true},
		"a default written out":       {program, program + "rate = 0.001", true},
		"other evaluations":           {program, program + "evaluate_every = 7", true},
		"hybrid encryption":           {program, "scheme = 'paillier'\nhybrid = true\n" + program, true},
		"an edited program":           {program, "[program]\nfile = 'edited.toml'", false},
		"a program at another rate":   {program, program + "rate = 0.07", false},
		"a cosine of another length":  {cosine, "rounds = 77\n" + cosine, false},
		"two validations":             {program + "validate = true", program + "validate = true", false},
	} {
		if got := Retraces(parse(t, c.a), parse(t, c.b)); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
