package store

import (
	"bytes"
	"errors"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/test/require"

	"consilium/protocol"
)

func TestParts(t *testing.T) {
	s, err := OpenParts(filepath.Join(t.TempDir(), "parts"))
	require.NoError(t, err)
	content := protocol.Chunks{bytes.Repeat([]byte{1}, 1000), bytes.Repeat([]byte{2}, 10), {}}
	ref, err := protocol.RefOf(content)
	require.NoError(t, err)
	require.NoError(t, s.Put(ref, content))
	p, err := s.Open(ref.Root)
	require.NoError(t, err)
	defer p.Close()
	if again, err := protocol.RefOf(p); err != nil || again != ref {
		t.Fatalf("read back as %+v, %v", again, err)
	}
	if _, err := p.Chunk(3); err == nil {
		t.Fatal("a chunk beyond the last")
	}
	require.NoError(t, s.Clear(map[protocol.Hash]bool{}))
	if _, err := s.Open(ref.Root); !errors.Is(err, fs.ErrNotExist) {
		t.Fatalf("got %v, want %v", err, fs.ErrNotExist)
	}
}

// TestLargeParts: large parts are in files, and are checked when they are read.
func TestLargeParts(t *testing.T) {
	s, err := OpenParts(filepath.Join(t.TempDir(), "parts"))
	require.NoError(t, err)
	content := protocol.Chunks{bytes.Repeat([]byte{1}, maxInMemory), bytes.Repeat([]byte{2}, 10)}
	ref, err := protocol.RefOf(content)
	require.NoError(t, err)
	require.NoError(t, s.Put(ref, content))
	p, err := s.Open(ref.Root)
	require.NoError(t, err)
	defer p.Close()
	if again, err := protocol.RefOf(p); err != nil || again != ref || p.InMemory() != nil {
		t.Fatalf("read back as %+v, %v", again, err)
	}
	data, err := os.ReadFile(s.name(ref.Root))
	require.NoError(t, err)
	data[len(data)-1] ^= 1
	require.NoError(t, os.WriteFile(s.name(ref.Root), data, 0o600))
	if damaged, err := s.Open(ref.Root); err != nil {
		t.Fatal(err)
	} else if _, err := damaged.Chunk(1); err == nil {
		t.Fatal("a damaged chunk was read")
	}
	require.NoError(t, s.Clear(map[protocol.Hash]bool{}))
	if _, err := s.Open(ref.Root); !errors.Is(err, fs.ErrNotExist) {
		t.Fatalf("got %v, want %v", err, fs.ErrNotExist)
	}
}

// TestForgedChecksum: chunks from other hospitals are always compared with their leaves. The checksum protects only against this
// hospital's disk, and a liar can forge it.
func TestForgedChecksum(t *testing.T) {
	s := openParts(t, t.TempDir())
	content, ref, x := tenChunks(t, protocol.ChunkSize)
	w, err := s.Create(ref, x)
	require.NoError(t, err)
	defer w.Abort()
	require.NoError(t, w.Write(3, content[3]))
	forged := bytes.Clone(content[3])
	for i := range 5 { // the polynomial itself vanishes in every remainder
		forged[100+i] ^= byte((1 | uint64(crc32.Castagnoli)<<1) >> (8 * i))
	}
	if checksum(forged) != checksum(content[3]) || bytes.Equal(forged, content[3]) {
		t.Fatal("the forgery has another checksum: it tests nothing")
	}
	if err := w.Write(3, forged); !errors.Is(err, ErrMismatch) {
		t.Errorf("a forged chunk: %v", err)
	}
}

func TestWriterRefusesWrongChunks(t *testing.T) {
	s, err := OpenParts(t.TempDir())
	require.NoError(t, err)
	content := protocol.Chunks{[]byte("first"), []byte("second")}
	ref, err := protocol.RefOf(content)
	require.NoError(t, err)
	x := Index{[]uint32{5, 6}, []protocol.Hash{protocol.Leaf(content[0]), protocol.Leaf(content[1])}}
	if _, err := DecodeIndex(protocol.Ref{Root: protocol.Hash{1}, Chunks: 2, Size: 11}, x.Encode()); err == nil {
		t.Fatal("an index of another part was accepted")
	}
	w, err := s.Create(ref, x)
	require.NoError(t, err)
	for _, i := range []int{-1, 0, 1, 2} {
		if err := w.Write(i, []byte("wrong")); !errors.Is(err, ErrMismatch) {
			t.Fatalf("a wrong chunk %d was accepted: %v", i, err)
		}
	}
	if _, err := w.Finish(); err == nil {
		t.Fatal("a part without its chunks was finished")
	}
	for _, i := range []int{1, 0, 1} {
		require.NoError(t, w.Write(i, content[i]))
	}
	if !w.Done() {
		t.Fatal("all chunks are here")
	}
	p, err := w.Finish()
	require.NoError(t, err)
	p.Close()
	if again, err := s.Open(ref.Root); err != nil {
		t.Fatal(err)
	} else {
		again.Close()
	}
}

// once is a source that can be read only once, in order and in step with others.
type once struct {
	t       *testing.T
	content protocol.Chunks
	next    *int
	at      *int // the chunk that all sources are at
}

func (o once) Chunks() int { return len(o.content) }

func (o once) Chunk(i int) ([]byte, error) {
	if i != *o.next || i < *o.at {
		o.t.Errorf("chunk %d is read after %d, while others are at %d", i, *o.next, *o.at)
	}
	*o.next, *o.at = i+1, max(i, *o.at)
	return o.content[i], nil
}

// TestSpoolReadsOnce: parts are read once and side by side, so they are computed only once.
func TestSpoolReadsOnce(t *testing.T) {
	s, err := OpenParts(t.TempDir())
	require.NoError(t, err)
	at := 0
	var sources []protocol.Source
	for _, count := range []int{0, 1, 4, 5, 20} { // more than 4 chunks do not stay in memory
		content := protocol.Chunks{}
		for i := range count {
			content = append(content, bytes.Repeat([]byte{byte(count), byte(i)}, protocol.ChunkSize/2))
		}
		sources = append(sources, once{t, content, new(int), &at})
	}
	parts, err := s.Spool(sources)
	require.NoError(t, err)
	for i, part := range parts {
		want, err := protocol.RefOf(sources[i].(once).content)
		if err != nil || part.Ref != want {
			t.Fatalf("part %d is named %v, not %v, %v", i, part.Ref, want, err)
		}
		if again, err := protocol.RefOf(part.Source); err != nil || again != want {
			t.Fatalf("part %d is read back as %v, %v", i, again, err)
		}
		if large := part.Source.(*Part).file != nil; large != (want.Size > maxInMemory) {
			t.Errorf("part %d of %d bytes: on disk %v", i, want.Size, large)
		}
		held, err := s.Held(want.Root)
		require.NoError(t, err)
		held.Close()
		part.Source.(*Part).Close()
	}
	failing := failingSource{}
	if _, err := s.Spool([]protocol.Source{sources[4].(once).content, failing}); !errors.Is(err, errFailing) {
		t.Fatalf("got %v, want %v", err, errFailing)
	}
	if files, _ := filepath.Glob(filepath.Join(s.dir, ".part-*")); len(files) > 0 {
		t.Errorf("left behind: %v", files)
	}
}

var errFailing = errors.New("cannot be read")

type failingSource struct{}

func (failingSource) Chunks() int { return 7 }

func (failingSource) Chunk(i int) ([]byte, error) {
	if i < 6 {
		return make([]byte, protocol.ChunkSize), nil
	}
	return nil, errFailing
}

// TestPartialDownloadIsServed: chunks of a part are served before the rest has come.
func TestPartialDownloadIsServed(t *testing.T) {
	s, err := OpenParts(t.TempDir())
	require.NoError(t, err)
	var content protocol.Chunks
	var x Index
	for i := range 10 {
		chunk := bytes.Repeat([]byte{byte(i)}, protocol.ChunkSize)
		content = append(content, chunk)
		x.Lengths = append(x.Lengths, protocol.ChunkSize)
		x.Leaves = append(x.Leaves, protocol.Leaf(chunk))
	}
	ref, err := protocol.RefOf(content)
	require.NoError(t, err)
	w, err := s.Create(ref, x)
	require.NoError(t, err)
	for _, i := range []int{7, 2} {
		require.NoError(t, w.Write(i, content[i]))
	}
	held, err := s.Held(ref.Root)
	require.NoError(t, err)
	for i := range 10 {
		chunk, err := held.ChunkInto(i, nil)
		if here := i == 7 || i == 2; held.Has(i) != here || (err == nil) != here || here && !bytes.Equal(chunk, content[i]) {
			t.Errorf("chunk %d: held %v, %v", i, held.Has(i), err)
		}
	}
	if _, err := s.Open(ref.Root); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a part with missing chunks was opened: %v", err)
	}
	w.Abort()
	if _, err := s.Held(ref.Root); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("after the end: %v", err)
	}
}

// TestPartialDownloadSurvivesACrash: intact chunks of a part survive a crash. They are removed when the part is no longer wanted,
// but not while it is being received.
func TestPartialDownloadSurvivesACrash(t *testing.T) {
	dir := t.TempDir()
	s := openParts(t, dir)
	content, ref, x := tenChunks(t, protocol.ChunkSize)
	w, err := s.Create(ref, x)
	require.NoError(t, err)
	for _, i := range []int{7, 2, 4} {
		require.NoError(t, w.Write(i, content[i]))
	}
	require.NoError(t, s.Clear(nil))
	name := filepath.Join(dir, ref.Root.String()+partialSuffix)
	f, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		t.Fatalf("a part was removed while it was being received: %v", err)
	}
	if _, err := f.WriteAt([]byte{99}, w.part.offsets[4]+1000); err != nil { // damaged, like a page that was never written
		t.Fatal(err)
	}
	f.Close()
	s = openParts(t, dir) // w stays open, as after a crash
	if _, err := s.Held(ref.Root); !errors.Is(err, fs.ErrNotExist) {
		t.Fatalf("an unfinished part is served without its index: %v", err)
	}
	w, err = s.Create(ref, x)
	require.NoError(t, err)
	for i := range content {
		if w.Has(i) != (i == 7 || i == 2) {
			t.Errorf("chunk %d: here %v", i, w.Has(i))
		}
		require.NoError(t, w.Write(i, content[i]))
	}
	part, err := w.Finish()
	require.NoError(t, err)
	defer part.Close()
	if got, err := protocol.RefOf(part); err != nil || got != ref {
		t.Fatalf("another part: %v", err)
	}
	w, err = s.Create(ref, x)
	require.NoError(t, err)
	w.Suspend()
	require.NoError(t, s.Clear(nil))
	if files, _ := os.ReadDir(dir); len(files) > 0 {
		t.Errorf("left behind: %v", files)
	}
}
