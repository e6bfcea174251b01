package main

import (
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/table"
	"consilium/testnet/standing"
)

// People who work with Python or R ask three hospitals questions of each kind. Every value is that of results.json.
func TestClientsAskEachKind(t *testing.T) {
	long.SkipUnlessInterpreters(t)

	dictionary, err := os.ReadFile(filepath.Join(wardCases, "dictionary.toml"))
	require.NoError(t, err)
	variables, err := table.ParseDictionary(dictionary)
	require.NoError(t, err)
	questions := map[string]string{}
	for _, kind := range analysis.Kinds() {
		if _, other := analysis.Ask(kind.Examples[0], analysis.Context{Dictionary: variables}); other == nil { // not of another ward
			questions["A "+kind.Name] = kind.Examples[0]
		}
	}
	if len(questions) < 7 {
		t.Errorf("only %d kinds are asked for", len(questions))
	}
	questions["A nnet"] = "nnet(died ~ age + sex, hidden = 2, rounds = 3)" // and not 300
	asked, err := json.Marshal(questions)
	require.NoError(t, err)
	library, err := filepath.Abs("../../clients/python")
	require.NoError(t, err)
	t.Run("Python", func(t *testing.T) {
		runClient(t, []string{"PYTHONPATH=" + library, "PYTHONDONTWRITEBYTECODE=1"}, "python3", "testdata/clients/ask.py",
			startWard(t, dictionary), string(asked))
	})
	t.Run("R", func(t *testing.T) {
		if exec.Command("Rscript", "-e", "library(jsonlite)").Run() != nil {
			t.Skip("no R with jsonlite here: Debian's packages are r-base-core and r-cran-jsonlite")
		}
		packages := t.TempDir()
		out, err := exec.Command("R", "CMD", "INSTALL", "-l", packages, "../../clients/r").CombinedOutput()
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		runClient(t, []string{"R_LIBS=" + packages}, "Rscript", "testdata/clients/ask.R", startWard(t, dictionary), string(asked))
	})
}

var wardCases = filepath.Join("..", "..", "internal", "test", "cases", "ward")

// startWard starts three hospitals that approve everything, and returns the home of one. Each client gets its own, since the questions
// that an earlier study has narrowed would need a consent.
func startWard(t *testing.T, dictionary []byte) string {
	program, err := exec.LookPath("hospital-node") // this test, as testscript calls it
	require.NoError(t, err)
	var tables []string
	for _, name := range []string{"aachen", "bern", "chur"} {
		tables = append(tables, filepath.Join(wardCases, name+".csv"))
	}

	f, err := standing.Found(t.Context(), t.TempDir(), program, standing.Tables(tables, ""), 0, -1)
	require.NoError(t, err)
	t.Cleanup(func() { f.Close() })
	home := f.Members()[1].Home
	require.NoError(t, os.WriteFile(filepath.Join(home, "dictionary.toml"), dictionary, 0o600))
	require.NoError(t, f.Start(t.Context()))
	go approveAll(t.Context(), f)
	return home
}

func runClient(t *testing.T, environment []string, command ...string) {
	t.Helper()
	if _, err := exec.LookPath(command[0]); err != nil {
		t.Skipf("no %s here", command[0])
	}
	run := exec.CommandContext(t.Context(), command[0], command[1:]...)
	run.Env = append(os.Environ(), environment...)
	out, err := run.CombinedOutput()
	if err != nil || !strings.HasSuffix(string(out), " answers\n") {
		t.Errorf("%v\n%s", err, out)
	}
}

// approveAll has each hospital approve what waits there, as its people would.
func approveAll(ctx context.Context, f *standing.Federation) {
	for ctx.Err() == nil {
		for _, m := range f.Members() {
			all, _ := m.Client().List(ctx) // of a hospital that is starting: later
			for _, l := range all {
				if l.Mine == "" && !l.State.Closed() {
					_ = m.Approve(ctx, l.Hash) // or later
				}
			}
		}
		select {
		case <-ctx.Done():
		case <-time.After(100 * time.Millisecond):
		}
	}
}
