package job

import (
	"testing"

	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/nodetest"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/protocol"
)

// A sum covers at least four of the six, of which one may be Byzantine and another may subtract its own noise.
func TestAProgramCountsOnlyOnTheNoiseOfHonestMembers(t *testing.T) {
	const (
		privateStudy   = "name = 'a'\n[program]\nfile = 'p.toml'\n[privacy]\nepsilon = 3\n"
		privateProgram = "method = 'fit'\nper_patient = 'yes'\n" + testProgram + "shape = [2]\n"
	)

	f := nodetest.New(t, protocol.Thresholds{Parties: 6, Liars: 1})
	require.NoError(t, node.Settings{Name: "h1"}.Write(f.Homes[0]))
	s, err := study.Parse([]byte(privateStudy), func(string) ([]byte, error) { return []byte(privateProgram), nil })
	require.NoError(t, err)

	r := &run{Job: &Job{Home: f.Homes[0], Roster: f.Roster, Self: 1, Study: s}}
	work, err := r.startProgram(t.Context())
	require.NoError(t, err)
	program := work.(rounds.External)
	defer program.Close()

	if got := program.Mechanism().Noises; got != 2 {
		t.Errorf("it counts on the noise of %d hospitals, want 2", got)
	}
}
