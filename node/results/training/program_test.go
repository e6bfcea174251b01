package training

import (
	"testing"

	"consilium/internal/test/require"
	"consilium/node/nodetest"
	"consilium/node/study"
)

// The plan of a single party has hardly any noise, so its report would take the noise in a loss for a divergence.
func TestAPrivateProgramIsJudgedByTheNoiseOfItsFederation(t *testing.T) {
	const program = "method = 'fit'\nper_patient = 'yes'\n[[tensor]]\nname = 'w'\ndtype = 'F32'\nshape = [4]\n"
	s, err := study.Parse([]byte("name = 'net'\n[program]\nfile = 'program.toml'\n[privacy]\nepsilon = 3\n"),
		func(string) ([]byte, error) { return []byte(program), nil })
	require.NoError(t, err)

	plan, err := Source{Roster: nodetest.Honest(t, 4).Roster, Study: s}.plan()
	require.NoError(t, err)
	if noises := plan.Mechanism().Noises; plan.Parties != 4 || noises != 2 {
		t.Errorf("the plan has %d parties, of which %d hide a patient, want 4 and 2", plan.Parties, noises)
	}
}
