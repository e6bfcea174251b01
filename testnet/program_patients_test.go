package testnet

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/trainer"
)

func TestARehearsalWarnsOfPatientsInAPackedProgram(t *testing.T) {
	long.SkipIfShort(t)
	manifest := write(t, "program = 'sh train.sh'\n[study]\ntask = 'synthetic'\n", nil)
	require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(manifest), "train.sh"), []byte(correctedProgram), 0o600))
	unpacked := swept(t, manifest)

	bundle, err := trainer.ParseBundle(unpacked.studyFiles["program.toml"])
	require.NoError(t, err)
	rows := unpacked.cohort.Tables[1].CSV(unpacked.cohort.Variables())
	bundle.Files = []trainer.File{{Name: "train.sh", Text: correctedProgram}, {Name: "cache.csv", Text: string(rows[:2000])}}

	manifest = write(t, "program = 'sh train.sh'\n[study]\ntask = 'synthetic'\nprogram.file = 'program.toml'\n", nil)
	require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(manifest), "program.toml"), bundle.Encode(), 0o600))
	warnings := swept(t, manifest).workload.(*programTraining).sharingWarnings()
	if len(warnings) != 1 || !strings.Contains(warnings[0], "cache.csv contains rows") {
		t.Errorf("got the warnings %q, want one that names cache.csv", warnings)
	}
}
