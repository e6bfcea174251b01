package record

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"

	"consilium/internal/test/require"
)

// fill makes a record with that many lines.
func fill(t require.T, home string, lines int) {
	t.Helper()
	var text []byte
	previous := ""
	for i := range lines {
		e := Event{
			Time:     time.Date(2026, 5, 3, 12, 0, i, 0, time.UTC),
			Kind:     Round,
			Study:    "los-pilot",
			Round:    new(uint64(i)),
			Included: []string{"aachen", "bern"},
			What:     "means & spreads",
			Values:   9,
			Sent:     map[string]int64{"bern": 412},
		}
		line, hash, err := e.encode(previous)
		require.NoError(t, err)
		text = append(text, line...)
		previous = hash
	}
	require.NoError(t, os.WriteFile(filepath.Join(home, File), text, 0o600))
}

func TestAppendReadsBack(t *testing.T) {
	home := t.TempDir()
	r, err := Open(home)
	require.NoError(t, err)
	want := Event{
		Time:     time.Date(2026, 5, 2, 9, 0, 0, 0, time.UTC),
		Kind:     Answered,
		Study:    "los-pilot",
		Hospital: "dresden",
		Person:   "Anna Weber",
		Answer:   "yes",
	}
	require.NoError(t, r.Append(want))
	require.NoError(t, r.Append(Event{Kind: Refused, Reason: "two\nlines\x00 \xff" + strings.Repeat("é", 300)}))
	if err := r.Append(Event{Kind: "gossip"}); err == nil {
		t.Error("an event of no kind")
	}
	lines, hash := r.Head()
	require.NoError(t, r.Close())
	events, err := Read(home)
	if err != nil || len(events) != 2 || lines != 2 || len(hash) != hashLen || !reflect.DeepEqual(events[0], want) {
		t.Fatalf("%+v, %v, head %d %s", events, err, lines, hash)
	}
	if reason := []rune(events[1].Reason); len(reason) != maxCharacters || !strings.HasPrefix(string(reason), "two lines éé") {
		t.Errorf("a reason is %q", string(reason))
	}
	if events[1].Time.IsZero() {
		t.Error("no time")
	}
	r, err = Open(home)
	require.NoError(t, err)
	if again, same := r.Head(); again != lines || same != hash {
		t.Errorf("opened again, the head is %d %s", again, same)
	}
}

// TestSeveralAppendAtOnce: two records stand for two processes, a command and a running node.
func TestSeveralAppendAtOnce(t *testing.T) {
	home := t.TempDir()
	var all sync.WaitGroup
	for range 2 {
		r, err := Open(home)
		require.NoError(t, err)
		defer r.Close()
		for range 4 {
			all.Go(func() {
				for range 5 {
					if err := r.Append(Event{Kind: Started}); err != nil {
						t.Error(err)
					}
				}
			})
		}
	}
	all.Wait()
	if v, err := Verify(home); err != nil || v.Lines != 40 || v.FirstBad != 0 {
		t.Fatalf("%+v, %v", v, err)
	}
}

// TestTornLastLine: the rest of a line that a power cut has torn is removed, and the record says so.
func TestTornLastLine(t *testing.T) {
	whole := t.TempDir()
	fill(t, whole, 3)
	text, err := os.ReadFile(filepath.Join(whole, File))
	require.NoError(t, err)
	second := bytes.LastIndexByte(text[:len(text)-1], '\n') + 1
	headless := bytes.Clone(text)
	clear(headless[second:][:50])
	for _, torn := range [][]byte{text[:second+1], text[:second+100], text[:len(text)-1], append(text[:second:second], 0, 0, 0), headless} {
		home := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(home, File), torn, 0o600))
		if events, err := Read(home); err != nil || len(events) != 2 {
			t.Fatalf("before the start: %d events, %v", len(events), err)
		}
		r, err := Open(home)
		require.NoError(t, err)
		require.NoError(t, r.Append(Event{Kind: Started}))
		require.NoError(t, r.Close())
		events, err := Read(home)
		if err != nil || len(events) != 4 || events[2].Kind != Torn ||
			events[2].Reason != fmt.Sprintf("%d bytes were cut off", len(torn)-second) {
			t.Fatalf("%+v, %v", events, err)
		}
		if v, err := Verify(home); err != nil || v.FirstBad != 0 {
			t.Fatalf("%+v, %v", v, err)
		}
	}
}

// TestRecordGoesOnBehindDamage: a node appends to a record with a damaged line, and Verify still names that line.
func TestRecordGoesOnBehindDamage(t *testing.T) {
	home := t.TempDir()
	fill(t, home, 3)
	name := filepath.Join(home, File)
	text, err := os.ReadFile(name)
	require.NoError(t, err)
	text[len(text)-2] = 'x'
	require.NoError(t, os.WriteFile(name, text, 0o600))
	r, err := Open(home)
	require.NoError(t, err)
	require.NoError(t, r.Append(Event{Kind: Started}))
	require.NoError(t, r.Append(Event{Kind: Stopped}))
	if v, err := Verify(home); err != nil || v.Lines != 5 || v.FirstBad != 3 {
		t.Fatalf("%+v, %v", v, err)
	}
}

func BenchmarkOpen100000Lines(b *testing.B) {
	home := b.TempDir()
	fill(b, home, 100_000)
	for b.Loop() {
		r, err := Open(home)
		require.NoError(b, err)
		require.NoError(b, r.Close())
	}
}

func BenchmarkAppend(b *testing.B) {
	for _, lines := range []int{0, 100_000} {
		b.Run(fmt.Sprintf("behind %d lines", lines), func(b *testing.B) {
			home := b.TempDir()
			fill(b, home, lines)
			r, err := Open(home)
			require.NoError(b, err)
			for b.Loop() {
				require.NoError(b, r.Append(Event{Kind: Started}))
			}
		})
	}
}
