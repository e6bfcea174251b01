package main

import (
	"io"
	"path/filepath"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/testnet"
)

func TestATestnetKeepsTheDraftOfItsRelease(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	w := newWorkspace(t, "guide")
	tables := writeTables(t, bySite("admission_type", func(_, row int) any { return 1 + row%6 }))
	line := tables + "--split site --outcome died --rounds 2"
	draft := func(f *upFlags) string {
		t.Helper()
		dictionary, _, err := f.readDictionary(t.Context(), &app{stdout: io.Discard, stderr: io.Discard})
		require.NoError(t, err)
		return string(dictionary)
	}
	flags := func(dir string) *upFlags {
		d, _, err := parseDesign(t, upCommand, line)
		require.NoError(t, err)
		return &upFlags{Playground: testnet.Playground{Dir: filepath.Join(w.dir, dir)}, design: *d}
	}

	// Release 0.11.0 has made a number of the codes.
	earlier := flags("none")
	earlier.design.draftsAs0110 = true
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
