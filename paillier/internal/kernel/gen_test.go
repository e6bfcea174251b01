package kernel

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"consilium/internal/test/require"
)

// The committed assembly is the generator's output.
func TestAssemblyIsFresh(t *testing.T) {
	goTool, err := exec.LookPath("go")
	if err != nil {
		t.Skip("no go command")
	}
	dir := t.TempDir()
	program := filepath.Join(dir, "gen")
	if out, err := exec.Command(goTool, "build", "-o", program, "./gen").CombinedOutput(); err != nil {
		t.Fatalf("build the generator: %v\n%s", err, out)
	}
	run := exec.Command(program)
	run.Dir = dir
	if out, err := run.CombinedOutput(); err != nil {
		t.Fatalf("run the generator: %v\n%s", err, out)
	}
	for _, name := range []string{"ifma_amd64.s", "fma_amd64.s"} {
		want, err := os.ReadFile(name)
		require.NoError(t, err)
		got, err := os.ReadFile(filepath.Join(dir, name))
		require.NoError(t, err)
		if string(got) != string(want) {
			t.Errorf("%s is not what package gen writes: run go generate ./paillier/internal/kernel", name)
		}
	}
}
