package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"consilium/internal/test/conditions/probe"
)

// trial runs tests on instrumented files.
type trial struct {
	dir        string // temporary, for those files and the record
	conditions []condition
	outcomes   map[string]bool // what the record has, after test
}

// newTrial writes the overlay of the files into dir.
func newTrial(dir string, files []string) (*trial, error) {
	t := &trial{dir: dir, outcomes: map[string]bool{}}
	replacements := map[string]string{}
	for i, name := range files {
		found, source, err := instrument(name, len(t.conditions))
		if err != nil {
			return nil, err
		}
		t.conditions = append(t.conditions, found...)
		replacements[name] = filepath.Join(dir, strconv.Itoa(i)+".go")
		if err := os.WriteFile(replacements[name], source, 0o600); err != nil {
			return nil, err
		}
	}
	if len(t.conditions) > probe.MaxConditions {
		return nil, fmt.Errorf("the files have more than %d conditions: name fewer", probe.MaxConditions)
	}

	overlay, err := json.Marshal(map[string]any{"Replace": replacements})
	if err != nil {
		return nil, err
	}
	return t, os.WriteFile(filepath.Join(dir, "overlay.json"), overlay, 0o600)
}

// test runs go test, with an outcome forced unless that is empty. A package that does not compile has not passed.
func (t *trial) test(arguments []string, forced string, output io.Writer) (hasPassed bool, err error) {
	record := filepath.Join(t.dir, "record")
	if err := os.WriteFile(record, nil, 0o600); err != nil {
		return false, err
	}

	linker := fmt.Sprintf("-ldflags=-X '%[1]s.record=%[2]s' -X '%[1]s.forced=%[3]s'", probePackage, record, forced)
	flags := []string{"test", "-vet=off", "-count=1", "-overlay=" + filepath.Join(t.dir, "overlay.json"), linker}
	command := exec.Command("go", append(flags, arguments...)...)
	command.Env = append(os.Environ(), "RAPID_NOFAILFILE=1") // or a property test that fails leaves its input in testdata
	command.Stdout = output
	command.Stderr = output
	if err := command.Run(); command.ProcessState == nil {
		return false, err
	}

	lines, err := os.ReadFile(record)
	for outcome := range strings.FieldsSeq(string(lines)) {
		t.outcomes[outcome] = true
	}
	return command.ProcessState.Success(), err
}

// list prints the conditions that the tests leave without one of their values.
func (t *trial) list(arguments []string, output io.Writer) error {
	hasPassed, err := t.test(arguments, "", output)
	if err != nil {
		return err
	}

	lacking := 0
	for i, c := range t.conditions {
		var never string
		switch wasTrue, wasFalse := t.outcomes[probe.Outcome(i, true)], t.outcomes[probe.Outcome(i, false)]; {
		case wasTrue && wasFalse:
			continue
		case wasTrue:
			never = "false"
		case wasFalse:
			never = "true"
		default:
			never = "reached"
		}
		lacking++
		fmt.Fprintf(output, "%s: %s is never %s\n", c.place, c.text, never)
	}
	fmt.Fprintf(output, "%d of %d conditions lack a value\n", lacking, len(t.conditions))

	if !hasPassed {
		return errors.New("not all tests have passed, so the list may be wrong")
	}
	return nil
}

// force returns an error unless a test fails when a condition has only one value. The setting is that of the flag.
func (t *trial) force(setting string, arguments []string, output io.Writer) error {
	place, text, _ := strings.Cut(setting, "=")
	index := slices.IndexFunc(t.conditions, func(c condition) bool { return c.place == place })
	value, err := strconv.ParseBool(text)
	if err != nil || index < 0 {
		return fmt.Errorf("-force %s needs FILE:LINE:COLUMN of a condition in the files, and then =true or =false", setting)
	}

	hasPassed, err := t.test(arguments, probe.Outcome(index, value), output)
	c := t.conditions[index]
	switch {
	case err != nil:
		return err
	case !t.outcomes[probe.Outcome(index, !value)]:
		return fmt.Errorf("%s: %s is never %t in these tests, so nothing was forced", c.place, c.text, !value)
	case hasPassed:
		return fmt.Errorf("%s: no test notices that %s is always %t", c.place, c.text, value)
	}
	fmt.Fprintf(output, "%s: a test fails if %s is always %t\n", c.place, c.text, value)
	return nil
}
