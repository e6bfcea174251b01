package study

import (
	"testing"

	"consilium/internal/test/require"
	"consilium/node/study/defaults"
	"consilium/protocol"
)

func TestAProposalRecordsTheDefaultClipAndAStoredStudyKeepsItsOwn(t *testing.T) {
	read := func(string) ([]byte, error) { return []byte(clippingProgram), nil }
	clipOf := func(text []byte) (*Study, float64) {
		s, err := ParseStored(text, read)
		require.NoError(t, err)
		plan, err := s.ExternalPlan(protocol.Thresholds{Parties: 5, Dropouts: 2})
		require.NoError(t, err)
		return s, plan.Mechanism().Clip
	}

	for _, program := range []string{
		"[program]\nfile = 'program.toml'\n",
		"  [ 'program' ] # packed today\r\nfile = 'program.toml'\r\n",
		"program = { file = 'program.toml' }\n",
		"program.file = 'program.toml'\n",
		"[program.settings]\nnote = '''\n[program]\n'''\n[program]\nfile = 'program.toml'\n",
	} {
		stored, clip := clipOf([]byte("name = 'a'\n" + program + withEpsilon))
		if clip != 1 {
			t.Errorf("%q is stored, and clips at %v", program, clip)
		}

		proposed, clip := clipOf(defaults.Record(stored.Text(), tableModel(1)))
		if clip != defaults.Clip || defaults.Record(proposed.Text(), tableModel(1)) != nil || proposed.Charge() != stored.Charge() {
			t.Errorf("%q is proposed as %q, and clips at %v", program, proposed.Text(), clip)
		}
	}

	for _, settings := range []string{"", "clip = 1\nrate = 0.001\n" + withEpsilon} {
		s, err := parsePrivateProgram("", settings, clippingProgram)
		require.NoError(t, err)
		if text := defaults.Record(s.Text(), tableModel(1)); text != nil {
			t.Errorf("%q is changed to %q", settings, text)
		}
	}
}

func TestAProposalRecordsTheRateOfASmallPrivateModel(t *testing.T) {
	for _, c := range []struct {
		top, settings string
		weights       int
		want          float64
	}{
		{"", "", 257, 0.1},
		{"", "optimizer = 'adam'\n", 2000, 0.03},
		{"rounds = 1000\n", "", 257, 0.03},
		{"", "", 20_000, 0.01},
		{"", "", 100_000, 0},
		{"", "rate = 0.002\n", 257, 0.002},
		{"", "optimiser = 'momentum'\n", 257, 0},
	} {
		stored, err := parsePrivateProgram(c.top, c.settings+withEpsilon, clippingProgram)
		require.NoError(t, err)
		proposed, err := Parse(defaults.Record(stored.Text(), tableModel(c.weights)), func(string) ([]byte, error) { return []byte(clippingProgram), nil })
		require.NoError(t, err)
		if got := proposed.External.Rate; got != c.want {
			t.Errorf("%+v is proposed with the rate %v", c, got)
		}
	}
}

func TestAProposalRecordsTheSchemeOfALargePrivateModel(t *testing.T) {
	const large = defaults.LargeModel
	for _, c := range []struct {
		top, settings string
		weights       int
		want          string
	}{
		{"", withEpsilon, large, "masked"},
		{"", "clip = 1\n" + withEpsilon, large, "masked"},
		{"# scheme = 'auto'\nscheme = 'auto'\n", withEpsilon, large, "masked"},
		{"sliced = true\n", withEpsilon, large, "masked"},
		{"", withEpsilon, large - 1, "shamir"},
		{"", "", large, "shamir"},
		{"scheme = 'shamir'\n", withEpsilon, large, "shamir"},
		{"scheme = 'paillier'\n", withEpsilon, large, "paillier"},
		{"sliced = false\n", withEpsilon, large, "shamir"},
		{"colluders = 1\n", withEpsilon, large, "shamir"},
		{"packing = 1\n", withEpsilon, large, "shamir"},
	} {
		s, err := parsePrivateProgram(c.top, c.settings, clippingProgram)
		require.NoError(t, err)
		if text := defaults.Record(s.Text(), tableModel(c.weights)); text != nil {
			s, err = Parse(text, func(string) ([]byte, error) { return []byte(clippingProgram), nil })
			require.NoError(t, err)
		}

		// The program itself is small, so a scheme that is left open becomes shamir.
		_, err = s.Settle(protocol.Thresholds{Parties: 5, Dropouts: 2})
		require.NoError(t, err)
		if s.Scheme != c.want || defaults.Record(s.Text(), tableModel(c.weights)) != nil {
			t.Errorf("%+v is proposed as %q, and runs under %s", c, s.Text(), s.Scheme)
		}
	}
}

func tableModel(weights int) defaults.Model {
	return defaults.Model{Weights: weights, Inputs: defaults.ScaledColumns}
}
