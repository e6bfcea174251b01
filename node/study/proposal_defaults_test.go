package study

import (
	"testing"

	"consilium/internal/base/defaults"
	"consilium/internal/test/require"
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

		proposed, clip := clipOf(defaults.Record(stored.Text()))
		if clip != defaults.Clip || defaults.Record(proposed.Text()) != nil || proposed.Charge() != stored.Charge() {
			t.Errorf("%q is proposed as %q, and clips at %v", program, proposed.Text(), clip)
		}
	}

	for _, settings := range []string{"", "clip = 1\n" + withEpsilon} {
		s, err := parsePrivateProgram("", settings, clippingProgram)
		require.NoError(t, err)
		if text := defaults.Record(s.Text()); text != nil {
			t.Errorf("%q is changed to %q", settings, text)
		}
	}
}
