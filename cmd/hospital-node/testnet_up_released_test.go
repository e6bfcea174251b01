package main

import (
	"io"
	"path/filepath"
	"testing"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/outcome"
	"consilium/testnet/standing"
)

func TestATestnetKeepsTheDraftOfItsRelease(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	// Release 0.11.0 has made a number of the codes, and 0.12.0 a category although the outcome compares them.
	line := writeTables(t, bySite("admission_type", func(_, row int) any { return 1 + row%6 })) + "--split site --rounds 2 --outcome "
	checkResumedDraft(t, outcome.Release0110, line+"died")
	checkResumedDraft(t, outcome.Release0120, line+"'admission_type != 1'")

	withNine := bySite("shock", func(site, row int) any {
		if site+row == 0 {
			return 9
		}
		return row / 3 % 2
	})
	checkResumedDraft(t, outcome.Release0140, writeTables(t, withNine)+"--split site --rounds 2 --outcome died")
}

func checkResumedDraft(t *testing.T, release outcome.Release, line string) {
	w := newWorkspace(t, "guide")
	draft := func(f *upFlags) string {
		t.Helper()
		dictionary, _, err := f.readDictionary(t.Context(), &cli.App{Stdout: io.Discard, Stderr: io.Discard})
		require.NoError(t, err)
		return string(dictionary)
	}
	flags := func(dir string) *upFlags {
		d, _, err := parseDesign(t, upCommand, line)
		require.NoError(t, err)
		return &upFlags{Playground: standing.Playground{Dir: filepath.Join(w.dir, dir)}, design: *d}
	}

	earlier := flags("none")
	earlier.design.draftsAs = release
	released := draft(earlier)
	if draft(flags("none")) == released {
		t.Fatalf("a new testnet gets the dictionary\n%s", released)
	}

	w.write("released.toml", released)
	w.startTestnet(line + " --dictionary released.toml").stop()
	if got := draft(flags("testnet")); got != released {
		t.Errorf("the resumed testnet gets\n%s\nwant\n%s", got, released)
	}
}
