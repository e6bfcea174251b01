package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"consilium/internal/test/cases"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/policy"
)

// TestOwnTablesOnly runs four processes, each under a user who can read only that hospital's table and home. They arrive at R's
// figures over all tables.
func TestOwnTablesOnly(t *testing.T) {
	long.SkipUnlessSlow(t)

	if os.Getuid() != 0 {
		t.Skip("only root can run processes under four users")
	}
	in := newInstitution(t, "")
	program := in.owned()
	takes := long.Some(t, 11)
	for _, c := range cases.All(t, "ward") {
		if !takes() || c.Name == "ward-mixed" { // its models differ by a few patients, so no single study answers both
			continue
		}
		in.answer(program, c, "")
	}
	in.answer(program, cases.Read(t, "ward-logistic-by-hospital"), "reveal = \"coefficients\"\n")
}

// answer runs a study of a case in four processes. It adds the lines of more to the study's file.
func (in *institution) answer(program string, c cases.Case, more string) {
	in.t.Helper()
	study := fmt.Sprintf("name = %q\n%sdictionary = \"dictionary.toml\"\ntick = \"20ms\"\n[analysis]\n", c.Name, more)
	for i, question := range c.Ask {
		if times := timesOfCurve(c); i == 0 && times != "" { // results.json has a study's curve only at the times that were asked for
			question = fmt.Sprintf("summary(%s, times = c(%s))", question, times)
		}
		study += fmt.Sprintf("%d = %q\n", i+1, question)
	}
	require.NoError(in.t, os.WriteFile(in.path("study.toml"), []byte(study), 0o644))
	var running []*exec.Cmd
	for i, name := range in.names {
		cmd := in.command(in.t.Context(), append(in.runArgs(name), "--data", in.path(name+".csv"))...)
		cmd.Path = program
		cmd.Err = nil
		cmd.Dir = in.dir
		cmd.Stderr = &strings.Builder{}
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: firstUser + uint32(i), Gid: firstUser + uint32(i)}}
		require.NoError(in.t, cmd.Start())
		running = append(running, cmd)
	}
	for i, cmd := range running {
		if err := cmd.Wait(); err != nil {
			in.t.Fatalf("%s: %v: %s", in.names[i], err, cmd.Stderr)
		}
		text, err := os.ReadFile(filepath.Join(in.path(in.names[i]), "results", c.Name, "results.json"))
		require.NoError(in.t, err)
		var results struct{ Answers []any }
		require.NoError(in.t, json.Unmarshal(text, &results))
		c.Check(in.t, results.Answers, true)
	}
}

// timesOfCurve lists the times at which a case has R's survival curve.
func timesOfCurve(c cases.Case) string {
	points, _ := c.Expected["curve"].([]any)
	var times []string
	for _, p := range points {
		if time := fmt.Sprint(p.(map[string]any)["time"]); !slices.Contains(times, time) {
			times = append(times, time)
		}
	}
	return strings.Join(times, ", ")
}

const firstUser = 61001

// owned gives each hospital's home and table to its own user. It returns a program that all users may run.
func (in *institution) owned() (program string) {
	in.t.Helper()
	_, tables := cases.Ward(in.t, in.dir)
	for i, name := range in.names {
		user := firstUser + i
		require.NoError(in.t, os.Rename(tables[i], in.path(name+".csv")))
		require.NoError(in.t, os.Chmod(in.path(name+".csv"), 0o600))
		require.NoError(in.t, os.Chown(in.path(name+".csv"), user, user))
		secrets := bytes.Repeat([]byte{byte(i)}, 32) // else each run would fill in other values
		require.NoError(in.t, os.WriteFile(filepath.Join(in.path(name), policy.SecretsFile), secrets, 0o600))
		require.NoError(in.t, filepath.WalkDir(in.path(name), func(file string, _ fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			return os.Chown(file, user, user)
		}))
	}
	for _, shared := range []string{filepath.Dir(in.dir), in.dir, in.path("roster.toml"), in.path("study.toml"),
		in.path("dictionary.toml")} {
		require.NoError(in.t, os.Chmod(shared, 0o755))
	}
	found, err := exec.LookPath("hospital-node")
	require.NoError(in.t, err)
	text, err := os.ReadFile(found)
	require.NoError(in.t, err)
	program = in.path("hospital-node")
	require.NoError(in.t, os.WriteFile(program, text, 0o755))
	return program
}
