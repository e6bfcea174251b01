package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/module"
	"consilium/internal/test/require"
)

// This finds an outdated break at once, and not only when step breaks is run.
func TestEveryBreakAppliesAndNamesItsTests(t *testing.T) {
	root := module.Root(t)
	list, err := readList(filepath.Join(root, defaultList))
	require.NoError(t, err)

	sources := map[string]string{}
	for _, m := range list {
		if _, err := m.apply(root); err != nil {
			t.Errorf("%s: %v", m.Name, err)
		}
		if len(m.Tests) == 0 {
			t.Errorf("%s names no test", m.Name)
		}

		if sources[m.Package] == "" {
			sources[m.Package] = readTests(t, filepath.Join(root, m.Package))
		}
		for _, test := range m.Tests {
			if !strings.Contains(sources[m.Package], "\nfunc "+test+"(") {
				t.Errorf("%s: %s has no test %s", m.Name, m.Package, test)
			}
		}
	}
}

func readTests(t *testing.T, dir string) string {
	files, err := filepath.Glob(filepath.Join(dir, "*_test.go"))
	require.NoError(t, err)

	var all strings.Builder
	for _, file := range files {
		source, err := os.ReadFile(file)
		require.NoError(t, err)
		all.Write(source)
	}
	return all.String()
}

func TestBreaksAreChosenByNameOrPattern(t *testing.T) {
	list := []mutation{{Name: "box-nonce"}, {Name: "box-key"}, {Name: "seed"}}
	if chosen, err := choose(list, []string{"box-*", "box-key"}); err != nil || len(chosen) != 2 {
		t.Errorf("got %v and %v, want the two breaks of boxes", chosen, err)
	}
	if _, err := choose(list, []string{"seed", "salt"}); err == nil {
		t.Error("an unknown name is accepted")
	}
}

func TestOnlyAFailureThatTheBreakCausesCounts(t *testing.T) {
	long.SkipIfShort(t)

	root := t.TempDir()
	for name, content := range map[string]string{
		"go.mod": "module toy\n\ngo 1.27\n",
		"toy.go": "package toy\n\nconst nonce, other = 1, 2\n",
		"toy_test.go": `package toy
import "testing"
func TestNonce(t *testing.T) { if nonce == 0 { t.Fail() } }
func TestBlind(t *testing.T) {}
func TestSkipped(t *testing.T) { t.Skip() }
func TestAlwaysFails(t *testing.T) { t.Fail() }
`,
	} {
		require.NoError(t, os.WriteFile(filepath.Join(root, name), []byte(content), 0o600))
	}

	r := newRunner(root, nil)
	for _, c := range []struct{ old, new, tests, want string }{
		{"= 1", "= 0", "TestNonce", ""},
		{"= 1", "= 0", "", ""},
		{"= 1", "= 0", "TestNonce TestBlind", "survives TestBlind"},
		{"= 1", "= 0", "TestAlwaysFails", "does not pass without the break"},
		{"= 1", "= 0", "TestSkipped", "is no short test"},
		{"= 1", "= 0", "TestMissing", "is no short test"},
		{"= 1", "= ?", "TestNonce", "does not compile"},
		{"= 3", "= 0", "TestNonce", "0 times instead of once"},
		{", ", ",", "TestNonce", "2 times instead of once"},
	} {
		failed, err := r.check(mutation{edit: edit{"toy.go", c.old, c.new}, Package: ".", Tests: strings.Fields(c.tests)})
		switch {
		case c.want == "" && (err != nil || !slices.Equal(failed, []string{"TestNonce"})):
			t.Errorf("%+v: got %v and %v, want it caught by TestNonce", c, failed, err)
		case c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)):
			t.Errorf("%+v: got the error %v", c, err)
		}
	}
}
