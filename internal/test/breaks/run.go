package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// runner runs the tests of a module with and without breaks.
type runner struct {
	root     string
	named    map[string][]string // by package: the tests that any break names
	unbroken map[string]verdicts // by package: how those have ended without a break
}

// verdicts holds "pass", "fail" or "skip" for each top-level test that has ended.
type verdicts map[string]string

func newRunner(root string, list []mutation) *runner {
	r := &runner{root: root, named: map[string][]string{}, unbroken: map[string]verdicts{}}
	for _, m := range list {
		r.named[m.Package] = append(r.named[m.Package], m.Tests...)
	}
	return r
}

// check returns the tests that fail with a break and pass without it. It returns an error unless all that the break names do so, or
// at least one if it names none.
func (r *runner) check(m mutation) ([]string, error) {
	files, err := m.apply(r.root)
	if err != nil {
		return nil, err
	}
	broken, err := r.testBroken(m, files)
	if err != nil {
		return nil, err
	}

	tests := m.Tests
	if len(tests) == 0 {
		if tests = broken.failed(); len(tests) == 0 {
			return nil, fmt.Errorf("it survives the short tests of %s, so none checks this: %s", m.Package, m.Property)
		}
	}

	for _, test := range tests {
		if passes, err := r.passesUnbroken(m.Package, test); err != nil {
			return nil, err
		} else if !passes {
			return nil, fmt.Errorf("%s does not pass without the break, or is no short test of %s", test, m.Package)
		}
		if broken[test] != "fail" {
			return nil, fmt.Errorf("it survives %s, which should check this: %s", test, m.Property)
		}
	}
	return tests, nil
}

// passesUnbroken reports whether a test passes on the unchanged code. The named tests of a package share one run.
func (r *runner) passesUnbroken(pkg, test string) (bool, error) {
	if _, ran := r.unbroken[pkg][test]; !ran {
		v, err := r.test(pkg, runOnly(append(r.named[pkg], test)))
		if err != nil {
			return false, fmt.Errorf("without the break: %w", err)
		}
		r.unbroken[pkg] = v
	}
	return r.unbroken[pkg][test] == "pass", nil
}

// testBroken runs a break's tests with files in place of the originals.
func (r *runner) testBroken(m mutation, files map[string]string) (verdicts, error) {
	dir, err := os.MkdirTemp("", "break")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)

	replacements := map[string]string{}
	for original, content := range files {
		replacements[original] = filepath.Join(dir, strconv.Itoa(len(replacements))+".go")
		if err := os.WriteFile(replacements[original], []byte(content), 0o600); err != nil {
			return nil, err
		}
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replacements})
	if err != nil {
		return nil, err
	}
	overlayFile := filepath.Join(dir, "overlay.json")
	if err := os.WriteFile(overlayFile, overlay, 0o600); err != nil {
		return nil, err
	}

	selection := "-failfast"
	if len(m.Tests) > 0 {
		selection = runOnly(m.Tests)
	}
	return r.test(m.Package, "-overlay="+overlayFile, selection)
}

// runOnly returns the flag of go test that selects exactly these tests.
func runOnly(tests []string) string { return "-run=^(" + strings.Join(tests, "|") + ")$" }

// test runs short tests of a package. A failed test is a verdict; an error means that the package did not compile, or that its tests
// ended without one.
func (r *runner) test(pkg string, flags ...string) (verdicts, error) {
	command := exec.Command("go", slices.Concat([]string{"test", "-short", "-vet=off", "-count=1", "-json"}, flags, []string{pkg})...)
	command.Dir = r.root
	command.Env = append(os.Environ(), "RAPID_NOFAILFILE=1") // or a property test that catches a break leaves its input in testdata
	output, exit := command.CombinedOutput()

	v := verdicts{}
	var diagnostics strings.Builder
	for line := range bytes.Lines(output) {
		var event struct{ Action, Test, Output string } // see go doc cmd/test2json
		switch {
		case json.Unmarshal(line, &event) != nil:
			diagnostics.Write(line)
		case event.Action == "build-output" || event.Test == "":
			diagnostics.WriteString(event.Output)
		case !strings.Contains(event.Test, "/") && slices.Contains([]string{"pass", "fail", "skip"}, event.Action):
			v[event.Test] = event.Action
		}
	}

	if exit != nil && len(v.failed()) == 0 {
		return nil, fmt.Errorf("%s does not compile, or its tests do not end (%w):\n%s", pkg, exit, diagnostics.String())
	}
	return v, nil
}

// failed returns the sorted names of the tests that have failed.
func (v verdicts) failed() (tests []string) {
	for test, verdict := range v {
		if verdict == "fail" {
			tests = append(tests, test)
		}
	}
	slices.Sort(tests)
	return tests
}
