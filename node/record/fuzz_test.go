package record

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"unicode/utf8"

	"consilium/internal/test/require"
)

// FuzzRecord: a node can start on any file, and continues the record. Lines that the node did not write are not accepted.
func FuzzRecord(f *testing.F) {
	home := f.TempDir()
	fill(f, home, 2)
	text, err := os.ReadFile(filepath.Join(home, File))
	require.NoError(f, err)
	f.Add(text)
	f.Add(text[:len(text)-9])
	f.Add([]byte("{\"event\":\"ended\",\"EVENT\":\"round\"}\n\n\x00"))
	f.Fuzz(func(t *testing.T, text []byte) {
		home := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(home, File), text, 0o600))
		before, err := Verify(home)
		require.NoError(t, err)
		events, err := Read(home)
		for _, e := range events {
			if !utf8.ValidString(e.Sentence()) || !reflect.DeepEqual(e.Clean(), e) {
				t.Errorf("%+v cannot be shown", e)
			}
		}
		if err != nil && before.FirstBad == 0 {
			t.Errorf("a line that the node wrote cannot be read: %v", err)
		}
		r, err := Open(home)
		require.NoError(t, err)
		defer r.Close()
		require.NoError(t, r.Append(Event{Kind: Started}))
		after, err := Verify(home)
		require.NoError(t, err)
		whole := bytes.Count(text, []byte("\n"))
		if after.FirstBad > whole || before.FirstBad > 0 && before.FirstBad <= whole && after.FirstBad != before.FirstBad {
			t.Errorf("line %d was bad of %d, and now %d", before.FirstBad, whole, after.FirstBad)
		}
	})
}

func FuzzHead(f *testing.F) {
	f.Add([]byte(`{"hospital":"bern","lines":1,"hash":"ab","record":"AA==","signature":"AA==","witness":"AA=="}`))
	f.Fuzz(func(t *testing.T, line []byte) {
		h, err := decodeHead(line)
		if err != nil {
			return
		}
		again, err := json.Marshal(h)
		require.NoError(t, err)
		if same, err := decodeHead(again); err != nil || !reflect.DeepEqual(same, h) {
			t.Errorf("%+v became %+v, %v", h, same, err)
		}
	})
}
