package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model"
)

// theirTables are the tables of four hospitals, as files. Some of these hospitals run each study.
type theirTables struct{ *institution }

const (
	// Each hospital would draw its own test rows. Without any, the levels that the others have do not depend on chance.
	quick    = "rounds = 1\ntest_fraction = 0\ntick = \"20ms\"\n[deadlines]\ncommit = 1500\n" // a busy machine excludes no hospital
	whole    = "task = \"synthetic\"\n" + quick
	again    = "task = \"synthetic\"\nseed = 1\n" + quick // another text: the same one is finished at once
	oneFewer = "task = \"fewer.toml\"\n" + quick          // without a column
)

func newTables(t *testing.T) *theirTables {
	t.Helper()
	in := &theirTables{newInstitution(t, whole)}
	for i, name := range in.names {
		table, err := model.SyntheticTable(3, i, len(in.names))
		require.NoError(t, err)
		in.write(name+".csv", string(table))
		in.write(filepath.Join(name, "policy.toml"), "[lift.groups]\nname = \"a test\"\nreason = \"few have each level\"\n")
	}
	task, _ := model.EmbeddedFile("synthetic")
	before, column, _ := strings.Cut(string(task), "[[feature]] # fasting")
	_, after, found := strings.Cut(column, "[[feature]]")
	if !found {
		t.Fatal("the task has no such column")
	}
	in.write("fewer.toml", before+"[[feature]]"+after)
	return in
}

func (in *theirTables) write(name, text string) {
	in.t.Helper()
	require.NoError(in.t, os.WriteFile(in.path(name), []byte(text), 0o600))
}

// federation returns a signed roster of some of the hospitals.
func (in *theirTables) federation(members ...string) string {
	in.t.Helper()
	file := in.path(strings.Join(members, "-") + ".toml")
	args := []string{"cluster", "new", "--out", file}
	for _, name := range members {
		args = append(args, in.path(name+".card"))
	}
	in.must(args...)
	for _, name := range members {
		in.must("cluster", "sign", "--home", in.path(name), file)
	}
	return file
}

// ending says how a hospital's run ended.
type ending struct {
	code int
	said string
	rows int64 // of all hospitals, by its model; 0 without one
}

// study lets hospitals run a study at the same time, each with flags of its own.
func (in *theirTables) study(roster, text string, who ...string) map[string]ending {
	in.t.Helper()
	in.write("this.toml", text)
	ctx, cancel := await.Context(in.t)
	defer cancel()
	var all sync.WaitGroup
	var mu sync.Mutex
	endings := map[string]ending{}
	for _, one := range who {
		all.Go(func() {
			name, flags, _ := strings.Cut(one, " ")
			result := in.path(name + "/model.json")
			_ = os.Remove(result)
			args := append([]string{"run", "--home", in.path(name), "--roster", roster, "--study", in.path("this.toml"), "--data",
				in.path(name + ".csv"), "--exact"}, strings.Fields(flags)...)
			cmd := in.command(ctx, args...)
			var said bytes.Buffer
			cmd.Stderr = &said
			e := ending{}
			if exit, ok := errors.AsType[*exec.ExitError](cmd.Run()); ok {
				e.code = exit.ExitCode()
			}
			e.said = said.String()
			var m struct{ Rows int64 }
			if data, err := os.ReadFile(result); err == nil && json.Unmarshal(data, &m) == nil {
				e.rows = m.Rows
			}
			mu.Lock()
			endings[name] = e
			mu.Unlock()
		})
	}
	all.Wait()
	return endings
}

// all checks that every hospital's run ended alike, and returns the rows that they counted.
func (in *theirTables) all(what string, endings map[string]ending, code int, says string) (rows int64) {
	in.t.Helper()
	for name, e := range endings {
		if e.code != code || !strings.Contains(e.said, says) || (e.rows > 0) != (code == exitOK) {
			in.t.Errorf("%s: %s ends with %d and a model of %d rows, want %d and %q:\n%s", what, name, e.code, e.rows, code, says, e.said)
		}
		rows = e.rows
	}
	return rows
}

// Two honest studies use the same tables, the second without one hospital, or with one more. The difference of their results
// would be that hospital's own totals.
func TestDifferencingAcrossStudiesIsRefused(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	in := newTables(t)
	four := in.path("roster.toml")
	three := in.federation("north", "south", "east")
	rows := in.all("the first study", in.study(four, whole, in.names...), exitOK, "")
	gone := "west was in an earlier sum over this table (study " +
		"synthetic, " + time.Now().UTC().Format("2 January 2006") + ") and is not in this roster. " +
		`Without it, anybody who has both results can work out west's own totals. Invite west again`
	in.all("another roster", in.study(three, again, in.names[:3]...), exitInput, gone)
	if !long.Run() {
		return
	}
	in.all("and a column less", in.study(three, oneFewer, in.names[:3]...), exitInput, gone)
	in.all("on shares", in.study(three, "scheme = \"spdz\"\n"+again, in.names[:3]...), exitInput, gone)
	in.all("offline", in.study(four, again, in.names[:3]...), exitQuorum,
		"and is not here. Without it, anybody who has both results can work out west's own totals. Start again when west is back")
	if again := in.all("everybody is back", in.study(four, again, in.names...), exitOK, ""); again != rows {
		t.Errorf("%d rows instead of %d", again, rows)
	}

	table, err := os.ReadFile(in.path("north.csv")) // it is known by what is in it, and by its name
	require.NoError(t, err)
	in.write("moved.csv", string(table))
	in.all("moved", in.study(three, oneFewer, "north --data "+in.path("moved.csv")), exitInput, gone)
	in.write("north.csv", string(table[:bytes.LastIndexByte(table[:len(table)-1], '\n')+1]))
	in.all("a row less", in.study(three, oneFewer, "north"), exitInput, gone)
}

// A study reveals a hospital's totals only when a person at every hospital has agreed.
func TestRevealingAHospitalNeedsItsConsent(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	in := newTables(t)
	four := in.path("roster.toml")
	three := in.federation("north", "south", "east")
	rows := in.all("the first study", in.study(three, whole, in.names[:3]...), exitOK, "")
	in.all("one hospital more", in.study(four, again, in.names[:3]...), exitInput,
		"west was not in an earlier sum over this table")

	reveals := "reveals = [\"west\"]\n" + again
	sentence := "With this study, everybody reads west's own totals"
	in.all("nobody agrees", in.study(four, reveals, in.names...), exitInput, sentence+". If you agree, start it with --approve west")
	agree := make([]string, len(in.names))
	for i, name := range in.names {
		agree[i] = name + " --approve west"
	}
	if long.Run() {
		const givesUp = " --timeout 4s"
		but := in.study(four, reveals, "north", agree[1]+givesUp, agree[2]+givesUp, agree[3]+givesUp)
		if but["north"].code != exitInput {
			t.Errorf("north has not agreed: %+v", but)
		}
		delete(but, "north")
		in.all("all agree but one", but, exitQuorum, "north")
	}
	if more := in.all("all agree", in.study(four, reveals, agree...), exitOK, sentence); more <= rows {
		t.Errorf("%d rows with west, and %d without", more, rows)
	}
	in.all("a yes to what is not asked", in.study(four, again, "north --approve west"), exitInput, "does not say reveals")
	if _, err := os.Stat(filepath.Join(in.path("north"), "sums.jsonl")); err != nil {
		t.Error(err)
	}
}
