package main

import (
	"io"
	"slices"
	"strings"
	"testing"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/test/require"
)

func TestOtherWordsForHospitalsAndSharesAreAccepted(t *testing.T) {
	for _, path := range []string{"demo", "sim", "testnet up"} {
		cmd, _, err := newRoot(&cli.App{Stdout: io.Discard, Stderr: io.Discard}).Find(strings.Fields(path))
		require.NoError(t, err)
		require.NoError(t, cmd.ParseFlags([]string{"--nodes", "5", "--scheme", "shares"}))

		hospitals, scheme := cmd.Flag("hospitals").Value.String(), cmd.Flag("scheme").Value.String()
		if hospitals != "5" || scheme != "shamir" {
			t.Errorf("%s has --hospitals %s --scheme %s, want 5 and shamir", path, hospitals, scheme)
		}
	}
}

func TestDropTakesAList(t *testing.T) {
	for value, want := range map[string][]string{
		"north@2":                   {"north@2"},
		"north@2,south@3:open+1":    {"north@2", "south@3:open+1"},
		"north, south@2+90s,east@4": {"north@2+90s", "south@2+90s", "east@4"},
		"north@2,south":             {"north@2", "south"},
		"0.1,0.3":                   {"0.1,0.3"},
	} {
		demo, _, err := newRoot(&cli.App{Stdout: io.Discard, Stderr: io.Discard}).Find([]string{"demo"})
		require.NoError(t, err)
		require.NoError(t, demo.ParseFlags([]string{"--drop", value}))

		if got := demo.Flag("drop").Value.(listValue).GetSlice(); !slices.Equal(got, want) {
			t.Errorf("--drop %s gives %q, want %q", value, got, want)
		}
	}
}
