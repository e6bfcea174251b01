package durable

import (
	"os"
	"testing"
)

func TestOnlyScratchFoldersAreNotSynced(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	defer func(before bool) { SkipFlush = before }(SkipFlush)
	SkipFlush = false

	dir, remove, err := ScratchDir("homes-*")
	if err != nil {
		t.Fatal(err)
	}

	// Syncing a closed file fails, which shows that it was tried.
	isSynced := func(name string) bool {
		f, err := os.Create(name)
		if err != nil {
			t.Fatal(err)
		}
		f.Close()
		return Sync(f) != nil
	}
	for name, want := range map[string]bool{dir + "/log": false, dir + "-beside": true, dir + "/../above": true} {
		if got := isSynced(name); got != want {
			t.Errorf("%s is synced: %t, want %t", name, got, want)
		}
	}

	remove()
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if !isSynced(dir + "/log") {
		t.Error("a later folder of the same name is not synced")
	}
}
