package record

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/identity"
)

// TestEveryChangedByteIsFound changes and removes every byte of a record, and inserts another one before it. Verify
// names the line with the first different byte.
func TestEveryChangedByteIsFound(t *testing.T) {
	const lines = 12 // a first, a last, and numbers of one and two digits
	home := t.TempDir()
	fill(t, home, lines)
	text, err := os.ReadFile(filepath.Join(home, File))
	require.NoError(t, err)
	var before checker // has read the lines before text
	for len(text) > 0 {
		length := bytes.IndexByte(text, '\n') + 1
		next := text[:length+bytes.IndexByte(text[length:], '\n')+1] // with one more line, if there is one
		for at := range length {
			for _, c := range []byte{next[at] ^ 1, next[at] ^ 0x20, ' ', '\n'} {
				changed := slices.Clone(next)
				changed[at] = c
				expect(t, before, next, changed)
				expect(t, before, next, slices.Insert(slices.Clone(next), at, c))
			}
			expect(t, before, next, slices.Delete(slices.Clone(next), at, at+1))
		}
		before.next(text[:length-1])
		text = text[length:]
	}
	for _, more := range []string{"\n", " ", "{}\n"} {
		expect(t, before, nil, []byte(more))
	}
	if before.Lines != lines || before.FirstBad != 0 {
		t.Errorf("the record as it was: %+v", before.Verdict)
	}
}

// expect lets a checker continue through a changed text, and checks the line that it names.
func expect(t *testing.T, c checker, text, changed []byte) {
	t.Helper()
	first := 0
	for first < min(len(text), len(changed)) && text[first] == changed[first] {
		first++
	}
	if first == len(text) && first == len(changed) {
		return // the change left the same text
	}
	want := c.Lines + 1 + bytes.Count(text[:first], []byte("\n"))
	rest, err := eachLine(bytes.NewReader(changed), func(line []byte) error {
		c.next(line)
		if c.FirstBad > 0 {
			return io.EOF // one fault is enough
		}
		return nil
	})
	if err == nil {
		c.end(rest)
	}
	if c.FirstBad != want {
		t.Fatalf("%q is named line %d, and is in line %d", changed[:min(first+1, len(changed))], c.FirstBad, want)
	}
}

// hospitals makes homes with a key each.
func hospitals(t *testing.T, names ...string) (homes []string, ids []*identity.Identity) {
	for _, name := range names {
		home := filepath.Join(t.TempDir(), name)
		require.NoError(t, os.Mkdir(home, 0o700))
		id, err := identity.Generate(home)
		require.NoError(t, err)
		homes = append(homes, home)
		ids = append(ids, id)
	}
	return homes, ids
}

// TestHeadsShowWhatTheChainCannot: the end of the record is cut off, or the chain is computed anew. The heads that others have
// signed show the line.
func TestHeadsShowWhatTheChainCannot(t *testing.T) {
	homes, ids := hospitals(t, "dresden", "aachen")
	dresden := homes[0]
	aachen := homes[1]
	fill(t, dresden, 9)
	fill(t, aachen, 1)
	r, err := Open(dresden)
	require.NoError(t, err)
	own := SignHead(ids[0], 9, r.hash)
	require.NoError(t, own.Check(ids[0].Public(), nil))
	answer := own.Countersign(ids[1])
	require.NoError(t, answer.Check(ids[0].Public(), ids[1].Public()))
	answer.Hospital = "aachen"
	own.Hospital = "dresden"
	require.NoError(t, Confirm(dresden, answer))
	require.NoError(t, Confirm(aachen, own))
	require.NoError(t, r.Append(Event{Kind: Stopped}))
	if v, err := Verify(dresden, aachen); err != nil || v.FirstBad != 0 || v.Confirmed["aachen"] != 9 || v.Confirmed[aachen] != 9 {
		t.Fatalf("%+v, %v", v, err)
	}
	if v, err := Verify(aachen); err != nil || v.FirstBad != 0 {
		t.Fatalf("another hospital's head speaks against this record: %+v, %v", v, err)
	}
	if _, err := Verify(aachen, dresden); err == nil || !strings.Contains(err.Error(), "has nothing about the record of") {
		t.Errorf("nobody has seen aachen's record: %v", err)
	}

	fill(t, dresden, 7) // the end is gone, which the file itself does not show
	for _, others := range [][]string{nil, {aachen}, {filepath.Join(aachen, HeadsFile)}} {
		if v, err := Verify(dresden, others...); err != nil || v.FirstBad != 8 || !strings.Contains(v.Why, "line 8 is missing") {
			t.Errorf("%+v, %v", v, err)
		}
	}
	require.NoError(t, os.Remove(filepath.Join(dresden, File)))
	r, err = Open(dresden)
	require.NoError(t, err)
	for range 12 { // other events
		require.NoError(t, r.Append(Event{Kind: Started}))
	}
	if v, err := Verify(dresden); err != nil || v.FirstBad != 9 || !strings.Contains(v.Why, "aachen saw") {
		t.Errorf("%+v, %v", v, err)
	}
	require.NoError(t, os.Remove(filepath.Join(dresden, HeadsFile)))
	if v, err := Verify(dresden); err != nil || v.FirstBad != 0 {
		t.Errorf("offline, without heads: %+v, %v", v, err)
	}
	if v, err := Verify(dresden, aachen); err != nil || v.FirstBad != 9 {
		t.Errorf("against aachen: %+v, %v", v, err)
	}
}

// TestHeadsCannotBeForged: a hospital cannot confirm a head that was never signed, or forge another one's confirmation.
func TestHeadsCannotBeForged(t *testing.T) {
	homes, ids := hospitals(t, "dresden", "aachen", "bern")
	fill(t, homes[0], 3)
	own := SignHead(ids[0], 3, strings.Repeat("ab", 32))
	answer := own.Countersign(ids[1])
	longer := answer
	other := answer
	later := answer
	stranger := answer
	longer.Lines = 1000
	other.Hash = strings.Repeat("cd", 32)
	later.Time = later.Time.Add(1e9)
	stranger.Witness = ids[2].Public()
	for _, h := range []Head{longer, other, later, stranger, own.Countersign(ids[0]), SignHead(ids[0], 0, own.Hash),
		SignHead(ids[0], 3, "ab"), {}} {
		if h.Check(h.Record, h.Witness) == nil || Confirm(homes[0], h) == nil {
			t.Errorf("taken: %+v", h)
		}
	}
	if answer.Check(ids[0].Public(), ids[2].Public()) == nil || answer.Check(ids[1].Public(), ids[1].Public()) == nil ||
		answer.Check(ids[0].Public(), nil) == nil {
		t.Error("aachen's confirmation of dresden's record passes for another")
	}
	require.NoError(t, Confirm(homes[0], answer))
	file := filepath.Join(homes[0], HeadsFile)
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(file, bytes.Replace(text, []byte(`"lines":3`), []byte(`"lines":4`), 1), 0o600))
	if _, err := Verify(homes[0]); err == nil || !strings.Contains(err.Error(), "record-heads.jsonl: line 1 was changed") {
		t.Errorf("a changed head: %v", err)
	}
}

func TestAHeadThatAPowerCutHasZeroedIsSkipped(t *testing.T) {
	homes, ids := hospitals(t, "dresden", "aachen")
	fill(t, homes[0], 3)
	r, err := Open(homes[0])
	require.NoError(t, err)
	require.NoError(t, r.Close())
	head := SignHead(ids[0], 3, r.hash).Countersign(ids[1])
	head.Hospital = "aachen"

	require.NoError(t, os.WriteFile(filepath.Join(homes[0], HeadsFile), []byte("\x00\x00\x00\"}\n"), 0o600))
	require.NoError(t, Confirm(homes[0], head))
	if v, err := Verify(homes[0]); err != nil || v.Confirmed["aachen"] != 3 {
		t.Errorf("got %+v and %v, want three confirmed lines", v, err)
	}
}
