package store

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/base/durable"
	"consilium/internal/test/require"

	"consilium/protocol"
)

// tenChunks returns content, its name and its index.
func tenChunks(t *testing.T, size int) (content protocol.Chunks, ref protocol.Ref, x Index) {
	t.Helper()
	for i := range 10 {
		chunk := bytes.Repeat([]byte{byte(i + 1)}, size)
		content = append(content, chunk)
		x.Lengths = append(x.Lengths, uint32(size))
		x.Leaves = append(x.Leaves, protocol.Leaf(chunk))
	}
	ref, err := protocol.RefOf(content)
	require.NoError(t, err)
	return content, ref, x
}

func (w Sparse) mustHold(t *testing.T, content protocol.Chunks, here ...int) {
	t.Helper()
	want := map[int]bool{}
	for _, i := range here {
		want[i] = true
	}
	for i := range content {
		chunk, err := w.Chunk(i)
		if w.Has(i) != want[i] || (err == nil) != want[i] || want[i] && !bytes.Equal(chunk, content[i]) {
			t.Errorf("chunk %d: here %v, %v", i, w.Has(i), err)
		}
	}
	if w.Lacks(0, len(content)) != len(content)-len(here) {
		t.Errorf("%d chunks are missing", w.Lacks(0, len(content)))
	}
}

// TestSparsePartsSurviveARestart: chunks of a part survive a restart, and more can come. Damaged chunks are missing, and so are
// those that were not durable.
func TestSparsePartsSurviveARestart(t *testing.T) {
	dir := t.TempDir()
	content, ref, x := tenChunks(t, 100)
	s := openParts(t, dir)
	if _, err := s.Resume(ref.Root); !errors.Is(err, fs.ErrNotExist) {
		t.Fatalf("a part that was never begun: %v", err)
	}
	w, err := s.Sparse(ref, x, false)
	require.NoError(t, err)
	again, err := s.Sparse(ref, x, false)
	if err != nil || again.Writer != w.Writer {
		t.Fatalf("two of one part: %v", err)
	}
	for _, i := range []int{3, 4, 9} {
		require.NoError(t, w.Write(i, content[i]))
	}
	if err := w.Write(5, content[6]); !errors.Is(err, ErrMismatch) {
		t.Fatalf("a wrong chunk: %v", err)
	}
	require.NoError(t, w.parts.Sync())
	if err := w.Write(0, content[0]); err != nil { // this chunk is lost
		t.Fatal(err)
	}
	w.mustHold(t, content, 0, 3, 4, 9)
	if held, err := s.Held(ref.Root); err != nil || !held.Has(3) || held.Has(5) || held.Close() != nil {
		t.Fatalf("it is not served: %v", err)
	}
	if _, err := s.Open(ref.Root); !errors.Is(err, fs.ErrNotExist) {
		t.Fatalf("it was opened as a whole: %v", err)
	}

	s = openParts(t, dir)
	w, err = s.Resume(ref.Root)
	require.NoError(t, err)
	w.mustHold(t, content, 3, 4, 9)
	require.NoError(t, w.Write(7, content[7]))
	require.NoError(t, w.parts.Sync())
	damage(t, w.pack.file.Name(), w.part.offsets[4])
	if held, err := openParts(t, dir).Held(ref.Root); err != nil {
		t.Fatal(err)
	} else {
		held.(Sparse).mustHold(t, content, 3, 7, 9)
	}
	mustClear(t, s, ref.Root)
}

// mustClear checks that Clear keeps a part in its list, and then removes it.
func mustClear(t *testing.T, s *Parts, root protocol.Hash) {
	t.Helper()
	require.NoError(t, s.Clear(map[protocol.Hash]bool{root: true}))
	if _, err := s.Resume(root); err != nil {
		t.Fatalf("what was to be kept was not: %v", err)
	}
	require.NoError(t, s.Clear(nil))
	if _, err := s.Resume(root); !errors.Is(err, fs.ErrNotExist) {
		t.Fatalf("what was to go did not: %v", err)
	}
}

func openParts(t *testing.T, dir string) *Parts {
	t.Helper()
	s, err := OpenParts(dir)
	require.NoError(t, err)
	return s
}

func damage(t *testing.T, name string, at int64) {
	t.Helper()
	data, err := os.ReadFile(name)
	require.NoError(t, err)
	data[at] ^= 1
	require.NoError(t, os.WriteFile(name, data, 0o600))
}

// TestTornSparseParts: a file that a crash left unfinished is begun anew, wherever it ends.
func TestTornSparseParts(t *testing.T) {
	content, ref, x := tenChunks(t, 100)
	dir := t.TempDir()
	s, err := OpenParts(dir)
	require.NoError(t, err)
	w, err := s.Sparse(ref, x, false)
	require.NoError(t, err)
	require.NoError(t, w.Write(2, content[2]))
	require.NoError(t, w.parts.Sync())
	name := w.pack.file.Name()
	whole, err := os.ReadFile(name)
	require.NoError(t, err)
	for length := range len(whole) {
		require.NoError(t, os.WriteFile(name, whole[:length], 0o600))
		fresh, err := OpenParts(dir)
		require.NoError(t, err)
		again, err := fresh.Sparse(ref, x, false)
		if err != nil {
			t.Fatalf("of %d bytes: %v", length, err)
		}
		if again.Lacks(0, 10) < 9 {
			t.Fatalf("of %d bytes: %d chunks are missing", length, again.Lacks(0, 10))
		}
		if err := again.Write(2, content[2]); err != nil {
			t.Fatalf("of %d bytes: %v", length, err)
		}
		require.NoError(t, fresh.Clear(nil))
	}
}

// The slices of a round cost one sync of their file and one of its folder, however many hospitals they come from. They survive a
// restart and the next round, and their file goes with the last of them.
func TestSlicesOfARoundAreSyncedTogether(t *testing.T) {
	dir := t.TempDir()
	syncs := 0
	durable.Synced = func() { syncs++ }
	defer func() { durable.Synced = nil }()

	s := openParts(t, dir)
	contents := map[protocol.Hash]protocol.Chunks{}
	keep := map[protocol.Hash]bool{}
	for size := 1; size <= 100; size++ {
		content, ref, x := tenChunks(t, size)
		w, err := s.Sparse(ref, x, false)
		require.NoError(t, err)
		require.NoError(t, w.Write(size%10, content[size%10]))
		contents[ref.Root] = content
		keep[ref.Root] = true
	}
	require.NoError(t, errors.Join(s.Sync(), s.Sync()))
	if syncs != 2 {
		t.Errorf("%d syncs", syncs)
	}

	s = openParts(t, dir)
	require.NoError(t, s.Clear(keep))
	for root, content := range contents {
		w, err := s.Resume(root)
		require.NoError(t, err)
		w.mustHold(t, content, len(content[0])%10)
	}

	content, ref, x := tenChunks(t, 101)
	w, err := s.Sparse(ref, x, false)
	require.NoError(t, err)
	require.NoError(t, errors.Join(w.Write(1, content[1]), s.Clear(map[protocol.Hash]bool{ref.Root: true})))
	if files, _ := filepath.Glob(filepath.Join(dir, "*")); len(files) != 1 || files[0] != w.pack.file.Name() {
		t.Errorf("the folder has %v", files)
	}
}

// Release 0.4.0 kept each sparse part in a file of its own.
func TestSparseFileOfAnEarlierRelease(t *testing.T) {
	dir := t.TempDir()
	content, ref, x := tenChunks(t, 100)
	data := append(appendIndex(nil, x), make([]byte, 900)...)
	data = append(append(data, content[9]...), 0, 1<<1)
	require.NoError(t, os.WriteFile(filepath.Join(dir, ref.Root.String()+".sparse"), data, 0o600))

	s := openParts(t, dir)
	w, err := s.Resume(ref.Root)
	require.NoError(t, err)
	w.mustHold(t, content, 9)
	mustClear(t, s, ref.Root)
}
