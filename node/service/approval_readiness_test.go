package service

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

func TestAnApprovalWarnsOfASandboxThatIsOff(t *testing.T) {
	long.SkipIfShort(t)

	f := newFederation(t, 3)
	files, folders := f.folderStudy()
	setProgram := func(program string) {
		require.NoError(t, os.WriteFile(filepath.Join(f.Homes[1], "config.toml"), []byte("name = 'x'\nprogram = '"+program+"'\n"), 0o600))
	}
	setProgram("unix:/no/such/socket")
	proposed, err := f.services[0].Propose(t.Context(), Wanted{Files: files, Folder: folders[0], Accept: exactly})
	require.NoError(t, err)
	f.look(1, proposed.Hash, func(*Listed) bool { return true })

	expect := func(size, obstacle string) {
		t.Helper()
		shown := f.read(1, proposed.Hash)
		obstacles := strings.Join(shown.Provenance.Obstacles, " ")
		if !strings.Contains(shown.Provenance.FolderSize, size) || !strings.Contains(obstacles, obstacle) || obstacle == "" && obstacles != "" {
			t.Errorf("got %q and %q, want %q and %q", shown.Provenance.FolderSize, obstacles, size, obstacle)
		}
		if strings.Contains(shown.Text, "systemctl") {
			t.Errorf("the approval text would change once the sandbox is on:\n%s", shown.Text)
		}
	}
	approve := func() {
		_, err := f.services[1].Answer(t.Context(), proposed.Hash, Reply{Approve: true, Hash: proposed.Hash, Folder: folders[1], Accept: exactly})
		require.NoError(t, err)
	}

	expect("", "systemctl enable")
	approve()
	expect("has 1 file with", "systemctl enable")
	setProgram("sh")
	approve()
	expect("has 1 file with", "")
}
