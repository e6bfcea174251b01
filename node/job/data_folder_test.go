package job

import (
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/nodetest"
	"consilium/node/rounds"
	"consilium/node/study"
)

func TestOnlyAProposedStudyWaitsForANewApproval(t *testing.T) {
	f := nodetest.Honest(t, 3)
	settings := node.Settings{Name: "h1", Program: "unix:/no/sandbox"}
	require.NoError(t, settings.Write(f.Homes[0]))
	s, err := study.Parse([]byte("name = 'a'\n[program]\nfile = 'p.toml'\n"), func(string) ([]byte, error) {
		return []byte(testProgram + "shape = [2]\n"), nil
	})
	require.NoError(t, err)

	r := &run{Job: &Job{Home: f.Homes[0], Roster: f.Roster, Self: 1, Study: s}}
	work, err := r.startProgram(t.Context())
	require.NoError(t, err)
	defer work.(rounds.External).Close()

	// The archive is listed after the study has started, and before the first launch.
	settings.Archives = []string{"/srv/ct"}
	require.NoError(t, settings.Write(f.Homes[0]))
	if _, err := work.Start(); err == nil || !strings.Contains(err.Error(), "`hospital-node study approve a`") {
		t.Errorf("the launch gets %v, want a request for a new approval", err)
	}

	r.ByHand = true
	_, err = r.admit(settings.Program)
	require.NoError(t, err)
	if about := strings.Join(program{}.about(r.Job), " "); !strings.Contains(about, "/srv/ct") {
		t.Errorf("who starts the study by hand reads %q, want the archive", about)
	}
}
