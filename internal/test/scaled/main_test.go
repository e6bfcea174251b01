package main

import (
	"slices"
	"testing"
	"testing/fstest"

	"consilium/internal/test/require"
)

func TestUsesAreFollowedThroughHelpers(t *testing.T) {
	folders, err := readFolders(fstest.MapFS{
		"a/a_test.go": {Data: []byte(`package a
			func TestPlain(t *testing.T) { long.SkipIfShort(t) }
			func TestMethod(t *testing.T) { newWorld().step() }
			func TestTable(t *testing.T) { for range cases {} }
			func TestDrawn(t *testing.T) { rapid.Check(t, nil) }`)},
		"a/helpers_test.go": {Data: []byte(`package a
			var cases = []func() bool{long.Run}
			func (w *world) step() { sample(w.t) }
			func sample(t *testing.T) { long.Some(t, 3) }`)},
		"a/long_test.go":  {Data: []byte("//go:build long\n\npackage a\nfunc TestWhole(t *testing.T) {}")},
		"other/go.mod":    {},
		"other/b_test.go": {Data: []byte("package b\nfunc TestElsewhere(t *testing.T) { long.Run() }")},
	})
	require.NoError(t, err)

	if len(folders) != 1 {
		t.Errorf("%d folders are read, and the module has one", len(folders))
	}
	for run, want := range map[string][]string{"long": {"TestMethod", "TestTable", "TestWhole"}, "seeds": {"TestDrawn", "TestMethod"}} {
		if got := folders["a"].testsUsing(causes[run]); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", run, got, want)
		}
	}
}
