package service

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/table"
	"consilium/node"
	"consilium/node/job"
	"consilium/node/nodetest"
	"consilium/node/record"
	"consilium/node/results/resultdir"
	"consilium/node/study"
	"consilium/node/study/proposal"
	"consilium/node/tables"
	"consilium/node/trainer"
	"consilium/node/trainer/trainertest"
)

// kindOfStudy is a study of each kind: what its record and its results are, and what keeps it from running at a hospital
// that has no table, and runs no programs.
type kindOfStudy struct {
	name    string
	text    string
	left    string
	refused []string
}

const (
	withQuestions = "dictionary = \"d.toml\"\ntick = \"20ms\"\n[analysis]\nAge = \"lm(age ~ sex)\"\n"
	noTable       = "this hospital has no table"
	noPrograms    = "this hospital runs no programs of other people"
)

var kindsOfStudy = []kindOfStudy{
	{
		name: "task",
		text: "task = \"synthetic\"\nrounds = 1\nsmallest_set = 4\ntick = \"20ms\"\n",
		left: `
began 0 of 0, 0
round 0: 237 row count, means and spreads, of 4
round 1: 15 a step of the model, of 4
round 2: 6 how good the model is, of 4
round 3: 220 how good the model is, of 4
round 4: 14 how good the model is, of 4
ended
model.json
`,
	},
	{
		name: "questions",
		text: withQuestions,
		left: `
began 80 of 80, 2
round 0: 31 counts and sums that the questions need, of 4
round 1: 14 counts and sums that the questions need, of 4
round 2: 13 counts and sums that the questions need, of 4
round 3: 8 counts and sums that the questions need, of 4
ended
answer-1.csv
index.html
model-1.json
results.json
`,
		refused: []string{noTable},
	},
	{
		name: "program",
		text: "dictionary = \"d.toml\"\nrounds = 1\nsmallest_set = 4\ntick = \"20ms\"\n[program]\nfile = \"program.toml\"\n",
		left: `
began 80 of 80, 3
round 0: 1 number of examples, of 4
round 1: 15 a step of the model, of 4
round 2: 13 how good the model is, of 4
round 3: 9 how good the model is, of 4
round 4: 13 how good the model is, of 4
ended
curve.csv
here.csv
model.safetensors
program.toml
report.html
trained.json
training.json
`,
		refused: []string{noTable, noPrograms},
	},
	{
		name: "shared-task",
		text: "task = \"synthetic\"\nscheme = \"spdz\"\nrounds = 1\n",
		left: `
began 0 of 0, 0
round 0: 0 its patients' records, in secret shares, of 0
ended
model.json
`,
	},
	{
		name: "predictions", // the model stays shared
		text: "task = \"synthetic\"\nscheme = \"spdz\"\nrounds = 1\n[spdz]\nreveal = \"predictions\"\n",
		left: `
began 0 of 0, 0
round 0: 0 its patients' records, in secret shares, of 0
ended
predictions.json
`,
	},
	{
		name: "shared-questions",
		text: "reveal = \"coefficients\"\n" + withQuestions,
		left: `
began 80 of 80, 2
round 0: 9 how many patients each group has, in shares that are not opened, of 4
round 1: 1 counts and sums that the questions need, of 4
round 2: 8 counts and sums that the questions need, of 4
round 3: 2 counts and sums that the questions need, of 4
round 4: 7 derivatives, in shares of which only the coefficients are opened, of 4
round 5: 10 derivatives, in shares of which only the coefficients are opened, of 4
ended
answer-1.csv
index.html
model-1.json
results.json
`,
		refused: []string{noTable},
	},
}

// TestAllEntryPointsAgreeOnEachKind: a study that people propose and approve, and one that they start by hand, have one record and
// one result, and are refused for the same reasons.
func TestAllEntryPointsAgreeOnEachKind(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	program := &trainer.Bundle{Files: []trainer.File{{Name: "train.py", Text: "pass\n"}}}
	cfg := trainer.Config{Command: trainertest.Command(), Folder: t.TempDir()}
	require.NoError(t, trainer.Inspect(t.Context(), cfg, program, trainer.Start{}))
	takes := long.Some(t, 2)
	for _, k := range kindsOfStudy {
		if !takes() {
			continue
		}
		t.Run(k.name, func(t *testing.T) {
			files := map[string][]byte{
				proposal.StudyFile: []byte("name = \"" + k.name + "\"\n" + k.text),
				"program.toml":     program.Encode(),
				"d.toml":           []byte(askedDictionary),
			}
			for name := range files {
				if name != proposal.StudyFile && !strings.Contains(k.text, name) {
					delete(files, name)
				}
			}
			for host, left := range map[string]string{"proposed": k.proposed(t, files), "by hand": k.byHand(t, files)} {
				if left != strings.TrimSpace(k.left) {
					t.Errorf("%s, it leaves\n%s\nwant%s", host, left, k.left)
				}
			}
		})
	}
}

// refuses checks that all reasons are named, and no other.
func (k *kindOfStudy) refuses(t *testing.T, host string, reasons []string) {
	t.Helper()
	if !slices.EqualFunc(reasons, k.refused, strings.HasPrefix) {
		t.Errorf("%s, it cannot run because of %q, want %q", host, reasons, k.refused)
	}
}

// furnish gives homes a table, and lets them run programs.
func furnish(t *testing.T, homes ...string) {
	t.Helper()
	for i, home := range homes {
		settings := node.Settings{Name: "x", Program: strings.Join(trainertest.Command(), " ")}
		require.NoError(t, settings.Write(home))
		file := filepath.Join(t.TempDir(), "table.csv")
		exportOf(t, file, 80+i)
		_, err := tables.Add(t.Context(), home, file)
		require.NoError(t, err)
	}
}

// proposed is what a study leaves that hospitals have approved.
func (k *kindOfStudy) proposed(t *testing.T, files map[string][]byte) string {
	f := newRealFederation(t, 4)
	furnish(t, f.Homes[:3]...)
	for i := range f.services {
		f.alter(i, func(s *Service) { s.writeResults = job.Place.Write })
	}
	_, err := NewClient(f.Homes[0]).Propose(t.Context(), Wanted{Files: files, Accept: exactly})
	require.NoError(t, err)
	f.wait(3, k.name, proposal.Asked)
	last := NewClient(f.Homes[3])
	shown, err := last.Show(t.Context(), k.name, "")
	require.NoError(t, err)
	k.refuses(t, "proposed", shown.Reasons)
	if k.refused != nil {
		_, err := last.Answer(t.Context(), k.name, Reply{Approve: true, Accept: exactly})
		for _, reason := range k.refused {
			if err == nil || !strings.Contains(err.Error(), reason) {
				t.Errorf("a yes is refused with %v", err)
			}
		}
	}
	furnish(t, f.Homes[3])
	f.answerAll(k.name, 1, 2, 3)
	f.wait(0, k.name, proposal.Finished)
	f.until(0, k.name, "has results", func(l Listed) bool { return l.Results != "" }) // others have them before
	return left(t, f.Homes[0], filepath.Join(f.Homes[0], "results", k.name))
}

// byHand is what the same study leaves that all have started.
func (k *kindOfStudy) byHand(t *testing.T, files map[string][]byte) string {
	f := nodetest.Honest(t, 4)
	furnish(t, f.Homes[:3]...)
	folders := make([]string, len(f.Homes))
	var places []job.Place
	var all sync.WaitGroup
	for i, home := range f.Homes {
		s, err := study.Parse(files[proposal.StudyFile], func(name string) ([]byte, error) { return files[name], nil })
		require.NoError(t, err)
		_, err = s.Settle(f.Roster.Thresholds())
		require.NoError(t, err)
		h, err := f.Open(i, f.Options(i))
		require.NoError(t, err)
		defer h.Close()
		place := job.Place{Home: home, Roster: f.Roster, Self: h.Self}
		if i == 3 {
			require.NoError(t, node.Settings{Name: "x"}.Write(home))
			_, err := job.New(t.Context(), place, s, "")
			var reasons []string
			for _, reason := range job.Reasons(err) {
				reasons = append(reasons, reason.Error())
			}
			k.refuses(t, "by hand", reasons)
			k.checked(t, place, s)
			furnish(t, home)
		}
		places = append(places, place)
		j, err := job.New(t.Context(), place, s, "")
		require.NoError(t, err)
		folders[i] = filepath.Join(t.TempDir(), "results")
		r, err := record.Open(home)
		require.NoError(t, err)
		defer r.Close()
		all.Go(func() {
			came, err := j.Run(context.Background(), h, job.Options{Record: r, Person: "L. Keller", ByHand: true, ReplacesService: true})
			if err == nil {
				err = j.Write(folders[i], s, came.State)
			}
			if err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if k.name == "program" {
		warnsOfNestedTestSets(t, places, files)
	}
	return left(t, f.Homes[0], folders[0])
}

// warnsOfNestedTestSets checks a second study with about five more test patients at each hospital. The hospitals draw them at random,
// and all four draw none or too many once in 10⁶ runs.
func warnsOfNestedTestSets(t *testing.T, places []job.Place, files map[string][]byte) {
	t.Helper()
	text := append([]byte("test_fraction = 0.40\n"), files[proposal.StudyFile]...)
	s, err := study.Parse(text, func(name string) ([]byte, error) { return files[name], nil })
	require.NoError(t, err)

	var warnings []string
	for _, place := range places {
		j, err := job.New(t.Context(), place, s, "")
		require.NoError(t, err)
		warnings = append(warnings, j.Earlier()...)
	}
	if text := strings.Join(warnings, "\n"); !strings.Contains(text, `Compared with "train"`) {
		t.Errorf("with another test_fraction, people read: %q", text)
	}
}

// checked is what `data check` says of a table that the hospital has not taken in, and it does not by that.
func (k *kindOfStudy) checked(t *testing.T, place job.Place, s *study.Study) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "table.csv")
	exportOf(t, file, 80)
	j, err := job.Check(t.Context(), place, s, &table.Mapping{File: file})
	var reasons []string
	for _, reason := range job.Reasons(err) {
		reasons = append(reasons, reason.Error())
	}
	want := slices.DeleteFunc(slices.Clone(k.refused), func(reason string) bool { return reason == noTable })
	if s.ModelTask() != nil { // the table is not that of the task
		want = []string{"read table table.csv does not fit the dictionary"}
	}
	if !slices.EqualFunc(reasons, want, strings.HasPrefix) || j.Fit == nil || j.Fit.Rows != 80 {
		t.Errorf("checked, it cannot run because of %q, want %q; the table: %+v", reasons, want, j.Fit)
	}
	if _, err := os.Stat(filepath.Join(place.Home, tables.Folder)); err == nil {
		t.Error("a check has taken the table in")
	}
}

// left is the record of a study, and the names of its results.
func left(t *testing.T, home, folder string) string {
	var lines []string
	events, err := record.Read(home)
	require.NoError(t, err)
	for _, e := range events {
		switch e.Kind {
		case record.Began:
			lines = append(lines, fmt.Sprintf("began %d of %d, %d", e.RowsUsed, e.Rows, e.Columns))
		case record.Round:
			lines = append(lines, fmt.Sprintf("round %d: %d %s, of %d", *e.Round, e.Values, e.What, len(e.Included)))
		case record.Ended:
			lines = append(lines, strings.TrimSpace("ended "+e.Reason))
		}
	}
	entries, err := os.ReadDir(folder)
	require.NoError(t, err)
	for _, e := range entries {
		if e.Name() != resultdir.AboutFile {
			lines = append(lines, e.Name())
		}
	}
	return strings.Join(slices.Compact(lines), "\n")
}
