package browser

import (
	"os/exec"
	"path/filepath"
	"testing"
)

// TestReport: the reports of testnets can be read on a phone and in the dark.
func TestReport(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if out, err := build(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	var commands [][]string
	names := []string{"testnet-4", "testnet-7", "testnet-10"}
	for _, name := range names {
		commands = append(commands, []string{program, "testnet", "run", "examples/" + name + ".toml", "--mode", "sim", "--out", filepath.Join(dir, name)})
	}
	for _, args := range commands {
		command := exec.Command(args[0], args[1:]...)
		command.Dir = "../.."
		if out, err := command.CombinedOutput(); err != nil {
			t.Fatalf("%v: %v\n%s", args, err, out)
		}
	}
	browser := open(t)
	for _, name := range names {
		look(t, browser, name, "file://"+filepath.Join(dir, name, "report.html"))
	}
}
