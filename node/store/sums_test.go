package store

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// TestSumsGoOnBehindACut: a power cut may tear the last line. It is removed, and later lines can be read. A damaged line before
// it is an error that names the line.
func TestSumsGoOnBehindACut(t *testing.T) {
	home := t.TempDir()
	file := filepath.Join(home, sumsFile)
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

// FuzzSums: from any file only whole lines are read, and they read the same again.
func FuzzSums(f *testing.F) {
	line := `{"time":"2026-05-03T10:00:00Z","study":"heart","round":1,"table":"/t","content":"00","at":"first","members":[{"key":"k","name":"va"}]}` + "\n"
	f.Add([]byte(line))
	f.Add([]byte(line + line[:40]))
	f.Add([]byte(line[:40] + line))
	f.Fuzz(func(t *testing.T, data []byte) {
		all, whole, err := decodeLines(data, decodeSum)
		if err != nil {
			return
		}
		again, same, err := decodeLines(data[:whole], decodeSum)
		if err != nil || same != whole || !reflect.DeepEqual(again, all) || whole > 0 && data[whole-1] != '\n' {
			t.Fatalf("%d lines in %d bytes, then %d in %d: %v", len(all), whole, len(again), same, err)
		}
		for _, s := range all {
			if s.At == "" || len(s.Members) == 0 {
				t.Fatalf("a sum of nobody: %+v", s)
			}
		}
	})
}
