package studycmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/store/studyfiles"
	"consilium/node/study/catalogue"
)

func TestPeopleReadWhatAnApprovalOrADeletionPutsAtRisk(t *testing.T) {
	f := &Flags{folder: t.TempDir()}
	f.Home = t.TempDir()
	require.NoError(t, node.Settings{Name: "bern", Program: "sh"}.Write(f.Home))
	volume := filepath.Join(f.folder, "volume")
	require.NoError(t, os.WriteFile(volume, nil, 0o600))
	require.NoError(t, os.Truncate(volume, 257<<20))

	var printed strings.Builder
	a := &cli.App{Stdout: &printed, Stderr: &printed}
	f.WarnOfWrites(a)
	f.WarnOfReach(a, catalogue.Provenance{Archives: "/srv/ct"})
	lost := describeLosses(&studyfiles.Deletion{Hash: strings.Repeat("0", 64), ScriptFiles: "studies/0/program-files"})

	text := printed.String() + strings.Join(lost, "\n")
	for _, want := range []string{"can write to " + f.folder, "read-only", "/srv/ct", "studies/0/program-files"} {
		if !strings.Contains(text, want) {
			t.Errorf("they do not read %q:\n%s", want, text)
		}
	}
}
