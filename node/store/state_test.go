package store

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"consilium/internal/base/durable"
	"consilium/internal/test/require"
	"consilium/protocol"
)

// A state has the name that it had as an ordinary part, is on the disk once, and is still served when the next state has replaced it.
func TestPutState(t *testing.T) {
	for _, size := range []struct{ head, body int }{{12, 0}, {12, 100}, {12, 400_000}, {protocol.ChunkSize, 400_000}, {70_000, 400_000}} {
		for _, saved := range []bool{true, false} {
			dir := t.TempDir()
			parts, err := OpenParts(filepath.Join(dir, "parts"))
			require.NoError(t, err)
			content := bytes.Repeat([]byte("weights"), 100_000)[:size.head+size.body]
			state := State{Head: content[:size.head], Body: content[size.head:]}
			if saved {
				require.NoError(t, durable.WriteFiles(0o600, state.File(dir, 1)))
			}

			ref, err := parts.PutState(dir, state)
			require.NoError(t, err)
			if want, _ := protocol.RefOf(protocol.Chunks(slices.Collect(slices.Chunk(content, protocol.ChunkSize)))); ref != want {
				t.Fatalf("%+v: the name is %v, want %v", size, ref, want)
			}
			if _, err := os.Stat(parts.name(ref.Root)); saved && err == nil {
				t.Errorf("%+v: the state is written a second time", size)
			}

			require.NoError(t, durable.WriteFiles(0o600, State{Body: []byte("next")}.File(dir, 2)))
			require.NoError(t, parts.Clear(map[protocol.Hash]bool{ref.Root: true}))
			part, err := parts.Open(ref.Root)
			require.NoError(t, err)
			chunks, err := protocol.ReadAll(part)
			if err != nil || !bytes.Equal(bytes.Join(chunks, nil), content) {
				t.Errorf("%+v: other content is served: %v", size, err)
			}

			require.NoError(t, part.Close())
			require.NoError(t, parts.Clear(nil))
			if left, _ := os.ReadDir(parts.dir); len(left) > 0 {
				t.Errorf("%+v: %v is left", size, left)
			}
		}
	}
}
