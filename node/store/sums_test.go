package store

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"consilium/internal/base/durable"
	"consilium/internal/test/require"
)

// TestSumsGoOnBehindACut: a power cut may tear the last line. It is removed, and later lines can be read. A damaged line before
// it is an error that names the line.
func TestSumsGoOnBehindACut(t *testing.T) {
	home := t.TempDir()
	file := filepath.Join(home, SumsFile)
	sum := func(at string) Sum { return Sum{At: at, Members: []Member{{"key", "va"}}} }
	add := func(at string) {
		t.Helper()
		require.NoError(t, AppendSum(home, sum(at), at == "a"))
	}
	holds := func(want ...string) {
		t.Helper()
		all, err := ReadSums(home)
		if err != nil || len(all) != len(want) {
			t.Fatalf("it has %+v, %v; want %v", all, err, want)
		}
		for i, at := range want {
			if !reflect.DeepEqual(all[i], sum(at)) {
				t.Errorf("line %d: %+v, want %s", i+1, all[i], at)
			}
		}
	}
	holds()
	add("a")
	add("b")
	holds("a", "b")
	for _, cut := range []int64{1, 30} {
		info, err := os.Stat(file)
		if err == nil {
			err = os.Truncate(file, info.Size()-cut)
		}
		require.NoError(t, err)
		holds("a")
		add("c")
		holds("a", "c")
	}
	data, err := os.ReadFile(file)
	if err == nil {
		err = os.WriteFile(file, []byte(strings.Replace(string(data), `"a"`, `"a`, 1)), 0o600)
	}
	require.NoError(t, err)
	if _, err := ReadSums(home); err == nil || !strings.Contains(err.Error(), file+": line 1 is damaged") {
		t.Errorf("a damaged line: %v", err)
	}
}

// A file that release 0.5.0 began goes on with sets that alternate. Each is listed once more, and all sums are read back.
func TestASetIsListedOnce(t *testing.T) {
	home := t.TempDir()
	file := filepath.Join(home, SumsFile)
	members := []Member{{"k1", "aachen"}, {"k2", "bern"}, {"k3", "chur"}}
	want := []Sum{{At: "first", Members: members}}
	released, err := json.Marshal(want[0])
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(file, append(released, '\n'), 0o600))

	for step := range 10 {
		sum := Sum{At: fmt.Sprint(step), Members: members}
		if step%2 == 1 {
			sum.Members = members[:2]
			sum.Missing = members[2:]
		}
		require.NoError(t, AppendSum(home, sum, false))
		want = append(want, sum)
	}
	if got, err := ReadSums(home); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
	data, err := os.ReadFile(file)
	require.NoError(t, err)
	if listed := strings.Count(string(data), "aachen"); listed != 3 {
		t.Errorf("%d lines list their set, want 3", listed)
	}

	// Without the lines that list the sets, the others must not pass for sums over nobody.
	require.NoError(t, os.WriteFile(file, []byte(strings.SplitN(string(data), "\n", 4)[3]), 0o600))
	if _, err := ReadSums(home); err == nil || !strings.Contains(err.Error(), "line 1 is damaged") {
		t.Errorf("an unknown set: %v", err)
	}
}

// The line that listed a set is torn just before its end, so the next one has to list the set again.
func TestATornLineListsNoSet(t *testing.T) {
	home := t.TempDir()
	file := filepath.Join(home, SumsFile)
	sum := Sum{At: "first", Members: []Member{{"k1", "aachen"}}}
	require.NoError(t, AppendSum(home, sum, false))
	info, err := os.Stat(file)
	require.NoError(t, err)
	require.NoError(t, os.Truncate(file, info.Size()-1))

	require.NoError(t, AppendSum(home, sum, false))
	if got, err := ReadSums(home); err != nil || !reflect.DeepEqual(got, []Sum{sum}) {
		t.Errorf("got %+v, %v; want %+v", got, err, sum)
	}
}

// FuzzSums: from any file only sums are read, and their lines read the same again.
func FuzzSums(f *testing.F) {
	line := `{"time":"2026-05-03T10:00:00Z","study":"heart","round":1,"table":"/t","content":"00","at":"first","members":[{"key":"k","name":"va"}]}` + "\n"
	f.Add([]byte(line))
	f.Add([]byte(line + line[:40]))
	f.Add([]byte(line[:40] + line))
	f.Add([]byte(line + line[:40] + "\x00\x00" + line))
	f.Fuzz(func(t *testing.T, data []byte) {
		all, err := decodeSums(SumsFile, data)
		if err != nil {
			return
		}

		var intact []byte
		for _, e := range all {
			intact = append(append(intact, e.text...), '\n')
			if e.At == "" || len(e.Members) == 0 {
				t.Fatalf("a sum of nobody: %+v", e)
			}
		}
		again, err := decodeSums(SumsFile, intact)
		if err != nil || !slices.EqualFunc(again, all, func(a, b sumEntry) bool { return reflect.DeepEqual(a.Sum, b.Sum) }) {
			t.Fatalf("%d sums, then %d: %v", len(all), len(again), err)
		}
	})
}

// Under seed 953788721 of TestSchedulesOfWholeNodes, two hospitals that had lost such a line in power cuts stalled a training.
func TestEverySumIsDurable(t *testing.T) {
	home := t.TempDir()
	syncs := 0
	durable.Synced = func() { syncs++ }
	defer func() { durable.Synced = nil }()

	for _, at := range []string{"first", "a", "b"} {
		before := syncs
		require.NoError(t, AppendSum(home, Sum{At: at, Members: []Member{{Key: "1", Name: "north"}}}, at == "first"))
		if syncs == before {
			t.Errorf("the sum at %q was not synced", at)
		}
	}
}
