package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/store"
)

const privateSweepLine = "../../examples/dropouts/patients.csv --outcome readmitted --scheme shamir --away 0 --runs 1 "

func TestAPrivateSweepIsRefusedOnlyWhereItMust(t *testing.T) {
	long.SkipIfShort(t)

	for flags, want := range map[string]string{
		"--privacy 3 --drop 2@train23": "the training has rounds 1 to 22",
		"--privacy 3 --drop 2@33+1":    "the questions have rounds 0 to",
		"--privacy 0.23":               "for the count to pass in every run",
		"--privacy 0.1":                "end after its count",
	} {
		(&workspace{t: t}).expect(typeCommand(t, exitInput, strings.Fields("sim "+privateSweepLine+flags)...), want)
	}
	typeCommand(t, exitOK, strings.Fields("sim "+privateSweepLine+"--drop 2@train22 --drop 2@31+1")...)
}

func TestAPrivateSweepScoresTheStudysOwnMethod(t *testing.T) {
	long.SkipIfShort(t)

	sweep := func(flags string) *workspace {
		w := &workspace{t: t, dir: t.TempDir()}
		printed := typeCommand(t, exitOK, strings.Fields("sim "+privateSweepLine+"--verbose --out "+w.dir+" "+flags)...)
		w.expect(printed, "of which 1 may be offline")
		return w
	}

	for flags, inCount := range map[string]int{"--drop 2@train3": 4, "--drop 2@0+2": 4, "--fault corrupt:2@0": 4, "--outcome age": 4} {
		own, exact := sweep(flags), sweep(flags+" --exact --rounds 4")
		for _, file := range []string{"runs.csv", "rounds.csv", "hospitals.csv"} {
			if got, want := strings.Fields(own.read(file))[0], strings.Fields(exact.read(file))[0]; got != want {
				t.Errorf("%s: %s has the columns %s, want %s", flags, file, got, want)
			}
		}

		var saved struct {
			Run struct {
				Rounds []struct{ Included []int }
				Scores struct {
					Round  int
					Tested []int
					All    struct{ Loss, MSE float64 }
				}
			}
		}
		require.NoError(t, json.Unmarshal([]byte(own.read("runs/away-0-seed-1.json")), &saved))
		first := slices.IndexFunc(saved.Run.Rounds, func(r struct{ Included []int }) bool { return len(r.Included) > 0 })
		counted, s := saved.Run.Rounds[first].Included, saved.Run.Scores
		isPlausible := s.All.Loss > 0.3 && s.All.Loss < 0.75 || s.All.MSE > 50 && s.All.MSE < 110
		if len(counted) != inCount || s.Round != 22 || s.Tested[1] != 500 || !isPlausible {
			t.Errorf("%s counts %v and scores %+v, want %d hospitals, round 22, and 500 patients", flags, counted, s, inCount)
		}
		own.expect(own.read("report.html"), "a regression to predict", "Training alone, the best hospital")
	}
}

func TestASavedRunOfAReplacedMethodStillRuns(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	w := newWorkspace(t, "guide")
	w.run(exitOK, "sim "+threeTables+" --outcome readmitted --away 0 --runs 1 --out sweep")
	const run = "sweep/runs/away-0-seed-1.toml"
	w.write(run, strings.Replace(w.read(run), "revision = 6", "revision = 4", 1))
	w.expect(w.run(exitOK, "sim "+run), "1 of 1", "the runs have revision = 6")
}

func TestASavedRunKeepsTheProposersDraft(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	w := newWorkspace(t, "guide")
	for i, flags := range []string{"--exact --rounds 5", "--inputs age,sex"} {
		out := fmt.Sprint("sweep", i)
		w.run(exitOK, "sim "+threeTables+" --outcome readmitted --away 0 --runs 1 --out "+out+" "+flags)
		w.run(exitOK, "sim "+out+"/runs/away-0-seed-1.toml --out again"+out)
		if got, want := w.read("again"+out+"/rounds.csv"), w.read(out+"/rounds.csv"); got != want || want == "" {
			t.Errorf("with %s, the saved run has the rounds\n%s\nwant\n%s", flags, got, want)
		}
	}
}

func TestAPrivateLineKeepsItsMethodBesideABarredHospitalAndNeverPaysTwice(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newAgeingFederation(t)
	f.join("aachen", f.run(exitOK, "invite aachen --home bern"))
	f.confirm("aachen")

	const line = "--outcome readmitted --dictionary dictionary.toml --scheme shamir --privacy "
	revised := f.propose(line + "3")
	f.approve(revised)
	f.until("study approve --home aachen "+revised, "")
	f.awaitEnd(revised)
	f.until("study list --home bern", "patients, estimated AUC")

	// Only chur remembers a count that a hospital has missed.
	ledger := filepath.Join("chur", "sums.jsonl")
	before := f.read(ledger)
	sums, err := store.ReadSums(f.path("chur"))
	require.NoError(t, err)
	count := sums[0]
	count.Missing, count.Members = count.Members[:1], count.Members[1:]
	for name := range f.nodes {
		require.NoError(t, os.Remove(filepath.Join(f.path(name), "sums.jsonl")))
	}
	require.NoError(t, store.AppendSum(f.path("chur"), count, true))

	barred := count.Missing[0].Name
	f.expect(f.run(exitOK, "study propose --home bern "+line+"1 --reveals "+barred), "revision = 6)")
	f.repeats = map[string]string{line + "3": revised}
	f.checkRepeats()

	f.write(ledger, before)
	f.checkRepeats()
}
