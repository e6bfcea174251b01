package programcmd

import (
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/test/require"
)

func TestProgramCheckRefusesToPackPatients(t *testing.T) {
	t.Chdir(t.TempDir())
	rows := []string{"age,weight,days"}
	for i := range 60 {
		rows = append(rows, fmt.Sprintf("%d,%d,%d", 30+i*7%50, 50+i*11%43, i%9))
	}
	require.NoError(t, os.Mkdir("code", 0o700))
	require.NoError(t, os.WriteFile("patients.csv", []byte(strings.Join(rows, "\n")), 0o600))
	require.NoError(t, os.WriteFile("code/sample.txt", []byte(strings.Join(rows[20:25], "\n")), 0o600))
	require.NoError(t, os.WriteFile("code/train.py", []byte("pass\n"), 0o600))

	for culprit, files := range map[string][]string{"patients.csv": nil, "code/sample.txt": {"code"}} {
		f := &CheckFlags{table: "patients.csv", Out: "program.toml"}
		f.Files = files
		f.Command = []string{"interpreter", "code/train.py", "patients.csv"}
		f.estimate = estimateFlags{hospitals: 4, line: 100}
		var out strings.Builder
		_, err := checkProgram(t.Context(), &cli.App{Stdout: &out, Stderr: io.Discard}, f)

		if err == nil || !strings.Contains(err.Error(), culprit+" contains rows") {
			t.Errorf("got %v, want a refusal that names %s", err, culprit)
		}
		if !strings.Contains(out.String(), "  code/train.py (") {
			t.Errorf("the packed files are not listed in %q", &out)
		}
	}
}
