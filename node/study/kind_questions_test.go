package study

import (
	"errors"
	"strings"
	"testing"

	"consilium/internal/test/require"

	"consilium/protocol"
)

const (
	dictionary = "[variable]\nage = { range = [0, 120], step = 1 }\nsex = { levels = [\"f\", \"m\"] }\n[population]\n" +
		"adults = \"age >= 18\"\n"
	ask = "name = \"s 1\"\ndictionary = \"d.toml\"\n[analysis]\n\"Table 1\" = \"table1(age ~ sex)\"\nAge = \"lm(age ~ sex)\"\n"
)

func beside(text string) func(string) ([]byte, error) {
	return func(name string) ([]byte, error) {
		if name != "d.toml" {
			return nil, errors.New("no such file")
		}
		return []byte(text), nil
	}
}

func TestQuestions(t *testing.T) {
	s, err := Parse([]byte(ask), beside(dictionary))
	require.NoError(t, err)
	if !s.Asks() || len(s.Questions()) != 2 || s.Variables().Find("sex") == nil {
		t.Fatalf("%+v", s)
	}
	four := protocol.Thresholds{Parties: 4, Dropouts: 1}
	_, err = s.Settle(four)
	if text := s.Secrecy(four, 3, 2); err != nil || !strings.Contains(text, "totals over at least 4 hospitals") {
		t.Errorf("all four are in each sum: %s, %v", text, err)
	}
	learns, err := Parse([]byte(ask+"Network = \"nnet(sex ~ age)\"\n"), beside(dictionary))
	require.NoError(t, err)
	if text := learns.Secrecy(four, 3, 2); !strings.Contains(text, "totals over at least 3 hospitals") {
		t.Errorf("a network learns from three, too: %s", text)
	}
	dos, err := Parse([]byte(ask), beside(strings.ReplaceAll(dictionary, "\n", "\r\n")))
	if err != nil || dos.Hash() != s.Hash() {
		t.Errorf("line ends change the dictionary: %v", err)
	}
	other, err := Parse([]byte(ask), beside(dictionary+"# changed\n"))
	if err != nil || other.Hash() == s.Hash() {
		t.Errorf("another dictionary has the same hash: %v", err)
	}
}

func TestInvalidQuestionsAreRefused(t *testing.T) {
	for _, c := range []struct{ old, new, want string }{
		{"name = \"s 1\"\n", "", `line 1: name "": it becomes a folder name`},
		{"s 1", "../s", `line 1: name "../s"`},
		{"s 1", "..", `line 1: name ".."`},
		{"dictionary = \"d.toml\"\n", "", "line 2: questions need dictionary ="},
		{"d.toml", "../d.toml", `line 2: dictionary "../d.toml": expected a .toml file beside the study`},
		{"d.toml", "e.toml", "line 2: dictionary: no such file"},
		{"[analysis]", "task = \"heart\"\n[analysis]", "line 3: task applies to the model of a task"},
		{"[analysis]", "\nrounds = 3\n[analysis]", "line 4: rounds applies to the model of a task"},
		{"[analysis]", "scheme = \"spdz\"\n[analysis]", "line 3: scheme spdz trains the model of a task on shared rows"},
		{"[analysis]", "population = \"adlts\"\n[analysis]", `line 3: d.toml has no population "adlts"; did you mean "adults"?`},
		{"table1(age", "table1(aeg", `line 4: "Table 1": column 8: unknown variable "aeg"; did you mean "age"?`},
		{ask[strings.Index(ask, "[analysis]"):], "", "the study has no questions"},
	} {
		text := strings.Replace(ask, c.old, c.new, 1)
		if _, err := Parse([]byte(text), beside(dictionary)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s\n%v, want %s", text, err, c.want)
		}
	}
	_, err := Parse([]byte(ask), beside("[variable]\nage = 3\n"))
	if want := "d.toml: "; err == nil || !strings.HasPrefix(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}

// TestReveal: with reveal = "coefficients" regressions are computed on shares, and questions that cannot be are refused.
func TestReveal(t *testing.T) {
	s, err := Parse([]byte("reveal = \"coefficients\"\n"+ask), beside(dictionary))
	require.NoError(t, err)
	if s.Scheme != SchemeShares || s.Questions()[0].Only() || !s.Questions()[1].Only() {
		t.Errorf("scheme %s, and %v", s.Scheme, s.Questions())
	}
	for _, c := range []struct{ text, want string }{
		{"reveal = \"weights\"\n" + ask, "line 1: reveal = \"weights\": it must be \"answer\", \"coefficients\", or left out"},
		{"reveal = \"coefficients\"\nscheme = \"masked\"\n" + ask, "line 2: reveal = \"coefficients\" computes on shares"},
		{"reveal = \"coefficients\"\n" + ask + "N = \"nnet(sex ~ age)\"\n", "nnet is not supported with reveal = \"coefficients\""},
		{"reveal = \"coefficients\"\ntask = \"heart\"\n", "applies to the regressions in [analysis]"},
		{"scheme = \"spdz\"\n" + ask, "reveal = \"coefficients\" is for regressions"},
	} {
		if _, err := Parse([]byte(c.text), beside(dictionary)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s\nis refused with %v, want %s", c.text, err, c.want)
		}
	}
}
