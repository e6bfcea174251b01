package mentions

import (
	"slices"
	"testing"
	"testing/fstest"

	"consilium/internal/test/require"
)

func TestUsesAreFollowedThroughHelpers(t *testing.T) {
	folders, err := ReadFolders(fstest.MapFS{
		"a/a_test.go": {Data: []byte(`package a
			func TestPlain(t *testing.T) { long.SkipIfShort(t); os.Getenv("PYTHON") }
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
	for _, c := range []struct{ names, want []string }{
		{[]string{"long.Run", "long.Some", LongOnly}, []string{"TestMethod", "TestTable", "TestWhole"}},
		{[]string{"long.Some", "rapid.Check"}, []string{"TestDrawn", "TestMethod"}},
		{[]string{`"PYTHON"`}, []string{"TestPlain"}},
	} {
		if got := folders["a"].TestsUsing(c.names); !slices.Equal(got, c.want) {
			t.Errorf("%v: got %v, want %v", c.names, got, c.want)
		}
	}
}
