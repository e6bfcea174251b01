package job

import (
	"errors"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
	"consilium/node/policy"
	"consilium/node/roster"
	"consilium/node/study"
)

func TestAStatementIsCheckedAgainAtEachStart(t *testing.T) {
	const pack = "method = 'fit'\nper_patient = 'yes'\nper_example = true\nrun = ['train.py']\nmetrics = ['loss']\n" +
		"untrained = '0000000000000000000000000000000000000000000000000000000000000000'\n[[tensor]]\nname = 'w'\ndtype = 'F32'\nshape = [4]\n"
	s, err := study.Parse([]byte("name = 'scans'\n[privacy]\nepsilon = 3\n[program]\nfile = 'program.toml'\n"),
		func(string) ([]byte, error) { return []byte(pack), nil })
	require.NoError(t, err)
	j := &Job{
		Home: t.TempDir(), Roster: &roster.Roster{Members: []roster.Member{{Name: "ash"}}}, Self: 1,
		Study:    s,
		Policy:   &policy.Policy{},
		Patients: &table.Table{Subjects: []uint64{1, 2, 2}},
	}

	if err := j.State("1", "", Statement{}); !errors.Is(err, ErrUnstated) {
		t.Errorf("without a recorded statement, got %v", err)
	}
	if err := j.State("1", "Anna", Statement{Examples: 1}); err == nil || !strings.Contains(err.Error(), "rows") {
		t.Errorf("with a patient in two rows, got %v", err)
	}
	require.NoError(t, j.State("1", "Anna", Statement{Examples: 2, BeyondBudget: true}))
	require.NoError(t, j.State("1", "", Statement{}))

	j.Policy.Require.Noise = true
	if err := j.State("1", "", Statement{}); !errors.As(err, new(*policy.LimitError)) {
		t.Errorf("under a later require.noise, got %v", err)
	}
}
