package store

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/protocol"
)

// Sparse is a part of which this hospital wants only some chunks, such as its slices of a masked update. Its chunks can be read
// and served. Sparse implements protocol.Source. Several goroutines may use it, and it stays open until it is cleared away.
type Sparse struct{ *Writer }

var (
	_ protocol.Source = Sparse{}
	_ Held            = Sparse{}
)

// pack is the file that the sparse parts of one round share, so that a single sync makes the slices of all hospitals durable. Each
// part has a region: its root, the length of the rest, its index, its chunks with holes for the missing ones, and a bitmap of those
// that are there.
type pack struct {
	file   *os.File
	end    int64 // where the next region begins
	listed bool  // the file's entry in its folder is durable
}

const (
	packPattern = "*.slices"
	regionHead  = 32 + 8 // root and length
)

// Sparse begins to receive chunks of the part that ref names, or resumes it. x is its index, checked against ref. A new part that is
// transient stays in memory until [Parts.Spill].
func (s *Parts) Sparse(ref protocol.Ref, x Index, transient bool) (Sparse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if w, err := s.resume(ref.Root); !errors.Is(err, fs.ErrNotExist) {
		return w, err
	}

	w := s.newSparse(ref.Root, newPart(nil, 0, x))
	w.part.content = make(protocol.Chunks, len(x.Leaves))
	if !transient {
		if err := s.moveToPack(w); err != nil {
			return Sparse{}, fmt.Errorf("store a part: %w", err)
		}
	}
	s.sparse[ref.Root] = w
	return w, nil
}

// moveToPack gives a part that is in memory a region of the pack, and writes its chunks there. The caller holds the lock, so a sync of
// any later region covers this one's head, and readPack can reach that region.
func (s *Parts) moveToPack(w Sparse) error {
	if s.pack == nil {
		f, err := os.CreateTemp(s.dir, packPattern)
		if err != nil {
			return err
		}
		s.pack = &pack{file: f}
	}

	w.moving.Lock()
	defer w.moving.Unlock()
	p := w.part
	p.base = s.pack.end + regionHead
	p.computeOffsets()
	end := w.end() + int64(bitmapSize(p.Chunks()))
	head := binary.BigEndian.AppendUint64(w.ref.Root[:], uint64(end-p.base))
	if _, err := s.pack.file.WriteAt(appendIndex(head, p.index), s.pack.end); err != nil {
		return err
	}

	for i, chunk := range p.content {
		if chunk == nil {
			continue
		}
		if _, err := s.pack.file.WriteAt(chunk, p.offsets[i]); err != nil {
			return err
		}
		p.checksums[i].Store(checksum(chunk))
	}
	s.pack.end = end
	w.pack = s.pack
	p.file = s.pack.file
	p.content = nil
	return nil
}

func bitmapSize(chunks int) int { return (chunks + 7) / 8 }

// newSparse returns a part without chunks.
func (s *Parts) newSparse(root protocol.Hash, p *Part) Sparse {
	return Sparse{&Writer{
		parts: s,
		ref:   protocol.Ref{Root: root, Chunks: uint32(p.Chunks()), Size: p.index.size()},
		part:  p,
		has:   make([]bool, p.Chunks()),
		left:  p.Chunks(),
	}}
}

// Resume finds the chunks of a part that are here, also from before a restart, or returns fs.ErrNotExist.
func (s *Parts) Resume(root protocol.Hash) (Sparse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.resume(root)
}

func (s *Parts) resume(root protocol.Hash) (Sparse, error) {
	if err := s.loadSparse(); err != nil {
		return Sparse{}, err
	}
	w, ok := s.sparse[root]
	if !ok {
		return w, fs.ErrNotExist
	}
	return w, nil
}

// loadSparse reads, once, the sparse parts that an earlier start has left. New parts never go into its packs, whose ends may be
// torn. The caller holds the lock.
func (s *Parts) loadSparse() error {
	if s.sparse != nil {
		return nil
	}
	entries, err := os.ReadDir(s.dir)
	if err != nil {
		return err
	}

	found := map[protocol.Hash]Sparse{}
	for _, e := range entries {
		read := s.readPack
		if filepath.Ext(e.Name()) == sparseSuffix {
			read = s.readSparseFile
		} else if filepath.Ext(e.Name()) != filepath.Ext(packPattern) {
			continue
		}

		f, err := os.OpenFile(filepath.Join(s.dir, e.Name()), os.O_RDWR, 0o600)
		if err != nil {
			return fmt.Errorf("read the slices of a round: %w", err)
		}
		parts := read(&pack{file: f})
		for _, w := range parts {
			found[w.ref.Root] = w
		}
		if len(parts) == 0 {
			f.Close()
		}
	}
	s.sparse = found
	return nil
}

// readPack returns the parts of a pack. It skips what a crash has torn: that was never synced, so no message depends on it.
func (s *Parts) readPack(in *pack) (parts []Sparse) {
	for at := int64(0); ; {
		var head [regionHead]byte
		if _, err := in.file.ReadAt(head[:], at); err != nil {
			return parts
		}
		length := binary.BigEndian.Uint64(head[32:])
		// A torn head ends the pack. Twice the largest part leaves room for its index and bitmap.
		if length == 0 || length > 2*protocol.MaxPart {
			return parts
		}

		if w, err := s.readSparse(in, at+regionHead, protocol.Hash(head[:32])); err == nil {
			parts = append(parts, w)
		}
		at += regionHead + int64(length)
	}
}

// readSparse reads the index at base, and verifies the chunks that the bitmap lists.
func (s *Parts) readSparse(in *pack, base int64, root protocol.Hash) (Sparse, error) {
	// A pack has several parts and holes, so the file's size says nothing about this one's.
	x, err := readIndex(in.file, base, root, -1)
	if err != nil {
		return Sparse{}, err
	}
	w := s.newSparse(root, newPart(in.file, base, x))
	w.pack = in
	w.dirty = true // a process that was killed may have left the chunks in the kernel's cache only

	bits := make([]byte, bitmapSize(len(w.has)))
	_, _ = in.file.ReadAt(bits, w.end()) // the file ends before a bitmap that was never written
	for i := range w.has {
		if bits[i/8]>>(i%8)&1 == 0 {
			continue
		}
		if _, err := w.part.Chunk(i); err == nil {
			w.has[i] = true
			w.left--
		}
	}
	return w, nil
}

// end returns where the chunks end in the file.
func (w Sparse) end() int64 {
	if n := w.part.Chunks(); n > 0 {
		return w.part.offsets[n-1] + int64(w.part.index.Lengths[n-1])
	}
	return w.part.start()
}

// Sync makes the chunks of all sparse parts durable, unless they are transient. It does not touch the disk if none has arrived
// since the last call.
func (s *Parts) Sync() error {
	s.syncing.Lock()
	defer s.syncing.Unlock()
	if s.syncErr == nil { // after a failed fsync the kernel may have dropped the pages, so a second one would prove nothing
		if err := s.syncPacks(); err != nil {
			s.syncErr = fmt.Errorf("store the slices of a round: %w", err)
		}
	}
	return s.syncErr
}

func (s *Parts) syncPacks() error {
	s.mu.Lock()
	parts := slices.Collect(maps.Values(s.sparse))
	s.mu.Unlock()

	changed := map[*pack]bool{}
	for _, w := range parts {
		if w.pack == nil {
			continue
		}
		if bits := w.takeBitmap(); bits != nil {
			if _, err := w.pack.file.WriteAt(bits, w.end()); err != nil {
				return err
			}
			changed[w.pack] = true
		}
	}

	for in := range changed {
		if err := durable.Sync(in.file); err != nil {
			return err
		}
		if !in.listed {
			if err := durable.SyncDir(s.dir); err != nil {
				return err
			}
			in.listed = true
		}
	}
	return nil
}

// takeBitmap returns the bitmap of the chunks that are here, or nil if it has not changed since the last call.
func (w Sparse) takeBitmap() []byte {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.dirty {
		return nil
	}
	w.dirty = false

	bits := make([]byte, bitmapSize(len(w.has)))
	for i, here := range w.has {
		if here {
			bits[i/8] |= 1 << (i % 8)
		}
	}
	return bits
}

// clearSparse forgets the sparse parts that are not in keep, and returns the names of the files that the others need. Later parts go
// into a new pack, so that each pack can be removed with its round. The caller holds both locks.
func (s *Parts) clearSparse(keep map[protocol.Hash]bool) (files []string, err error) {
	if err := s.loadSparse(); err != nil {
		return nil, err
	}

	maps.DeleteFunc(s.sparse, func(_ protocol.Hash, w Sparse) bool { return w.pack == nil })
	needed := map[*pack]bool{}
	for root, w := range s.sparse {
		needed[w.pack] = needed[w.pack] || keep[root]
		if !keep[root] {
			delete(s.sparse, root)
		}
	}
	for in, kept := range needed {
		if kept {
			files = append(files, filepath.Base(in.file.Name()))
		} else {
			in.file.Close()
		}
	}
	s.pack = nil
	return files, nil
}

// Chunks returns how many chunks the whole part has.
func (w Sparse) Chunks() int { return w.part.Chunks() }

// Chunk reads chunk i, which must be here, and checks it against its leaf.
func (w Sparse) Chunk(i int) ([]byte, error) { return w.ChunkInto(i, nil) }

// ChunkInto reads chunk i into room, if that is large enough.
func (w Sparse) ChunkInto(i int, room []byte) ([]byte, error) {
	if !w.Has(i) {
		return nil, fmt.Errorf("read chunk %d of part %s: it has not been received", i, w.ref.Root.Short())
	}
	w.moving.RLock()
	defer w.moving.RUnlock()
	return w.part.ChunkInto(i, room)
}

// Close does nothing: the part stays open until it is cleared away.
func (w Sparse) Close() error { return nil }
