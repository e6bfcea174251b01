package job

import (
	"testing"

	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/study"
)

func TestWhoeverHoldsAllDataNeedsNoApprovalOfAnArchive(t *testing.T) {
	home := t.TempDir()
	settings := node.Settings{Name: "h1", Program: "unix:/no/sandbox", Archives: []string{"/srv/ct"}}
	require.NoError(t, settings.Write(home))
	s, err := study.Parse([]byte("name = 'a'\n[program]\nfile = 'p.toml'\n"), func(string) ([]byte, error) {
		return []byte(testProgram + "shape = [2]\n"), nil
	})
	require.NoError(t, err)

	for _, isTogether := range []bool{false, true} {
		r := &run{Job: &Job{Home: home, Together: isTogether, Study: s}}
		if _, err := r.admit(settings.Program); (err == nil) != isTogether {
			t.Errorf("with Together = %t the launch gets %v", isTogether, err)
		}
	}
}
