package browser

import (
	"os/exec"
	"path/filepath"
	"strings"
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

// rehearse runs `demo` or `sim`, and returns the folder of its results.
func rehearse(t *testing.T, command string, args ...string) (folder string) {
	t.Helper()
	if out, err := build(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	folder = filepath.Join(t.TempDir(), "out")
	if out, err := exec.Command(program, append([]string{command, "--out", folder}, args...)...).CombinedOutput(); err != nil {
		t.Fatalf("%s %v: %v\n%s", command, args, err, out)
	}
	return folder
}

// TestRehearsalsFitAPhone: no figure of a demo or a sweep has to be scrolled, and the demo's head says whom it lacks.
func TestRehearsalsFitAPhone(t *testing.T) {
	t.Parallel()
	study := strings.Fields("../../examples/dropouts/patients.csv --outcome readmitted --scheme shamir")
	browser := open(t)
	expectFit := func(name, file string) {
		look(t, browser, name, "file://"+file) // which ends on a phone
		var cut int
		do(t, browser, name, evaluate(`[...document.querySelectorAll("svg")].filter((e) => e.getBoundingClientRect().right > 391).length`, &cut))
		if cut > 0 {
			t.Errorf("%s: %d figures are wider than the screen", name, cut)
		}
	}

	expectFit("sweep", filepath.Join(rehearse(t, "sim", append(study, "--away", "0,0.3", "--runs", "1")...), "report.html"))
	expectFit("demo", filepath.Join(rehearse(t, "demo", append(study, "--drop", "hospital-2@train13")...), "index.html"))

	var head, all string
	do(t, browser, "reads the head", evaluate(has("[aria-label='In short']")+".innerText", &head), evaluate("document.body.textContent", &all))
	if !strings.Contains(head, "lack the patients of Hospital-2") {
		t.Errorf("the head says: %s", head)
	}
	if strings.Contains(all, "test patients") {
		t.Error("a model that has held nobody back has test patients")
	}
}
