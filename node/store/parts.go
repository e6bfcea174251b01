package store

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"consilium/protocol"
)

// Parts keeps parts of bodies under their Merkle roots. Each large part has a file in a folder: the chunks' lengths and leaves,
// then the chunks. So a vector of ten million values is read chunk by chunk, and is never in memory as a whole. Small parts stay
// in memory, because a hundred of them cost less there than as files. A caller that needs them after a crash puts them into the
// round's log.
type Parts struct {
	dir       string
	mu        sync.Mutex
	small     map[protocol.Hash]*Part
	transient map[protocol.Hash]*Part   // see Hold
	receiving map[protocol.Hash]*Writer // large parts that are not complete yet

	indexes map[protocol.Hash]Part   // large parts that were open before, without their files
	sparse  map[protocol.Hash]Sparse // parts of which only some chunks are wanted; nil until loadSparse
	pack    *pack                    // that takes new sparse parts; nil until one is needed

	syncing sync.Mutex // held by Sync, and taken before mu
	syncErr error
}

// maxInMemory is the largest part that stays in memory.
const maxInMemory = 256 << 10

// OpenParts opens the folder, and makes it if it is missing.
func OpenParts(dir string) (*Parts, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	return &Parts{
		dir:       dir,
		small:     map[protocol.Hash]*Part{},
		transient: map[protocol.Hash]*Part{},
		receiving: map[protocol.Hash]*Writer{},
		indexes:   map[protocol.Hash]Part{},
	}, nil
}

// leafSize is how many bytes the index has for a chunk.
const leafSize = 4 + 32

// Index describes the chunks of a part.
type Index struct {
	Lengths []uint32
	Leaves  []protocol.Hash
}

// indexOf hashes chunks.
func indexOf(chunks protocol.Chunks) Index {
	x := Index{Leaves: protocol.Leaves(chunks)}
	for _, chunk := range chunks {
		x.Lengths = append(x.Lengths, uint32(len(chunk)))
	}
	return x
}

// size returns the bytes of all chunks.
func (x Index) size() (size uint64) {
	for _, length := range x.Lengths {
		size += uint64(length)
	}
	return size
}

func (x Index) ref() protocol.Ref {
	return protocol.Ref{Root: protocol.Root(x.Leaves), Chunks: uint32(len(x.Leaves)), Size: x.size()}
}

// Encode returns the canonical encoding of x, without a count.
func (x Index) Encode() []byte {
	b := make([]byte, 0, leafSize*len(x.Leaves))
	for i := range x.Leaves {
		b = binary.BigEndian.AppendUint32(b, x.Lengths[i])
		b = append(b, x.Leaves[i][:]...)
	}
	return b
}

// ErrOtherSize says that a part has the announced root and another size. The hospital that announced it is to blame.
var ErrOtherSize = errors.New("the size of the part in the index differs from the announced size")

// DecodeIndex decodes the index of the part that ref names and checks it against that name.
func DecodeIndex(ref protocol.Ref, data []byte) (Index, error) {
	count := len(data) / leafSize
	if len(data)%leafSize != 0 {
		return Index{}, fmt.Errorf("the index is malformed, with %d bytes", len(data))
	}
	x := Index{make([]uint32, count), make([]protocol.Hash, count)}
	size := uint64(0)
	for i := range x.Leaves {
		x.Lengths[i] = binary.BigEndian.Uint32(data[i*leafSize:])
		copy(x.Leaves[i][:], data[i*leafSize+4:])
		size += uint64(x.Lengths[i])
	}
	if protocol.Root(x.Leaves) != ref.Root {
		return Index{}, errors.New("the index does not match the hash of the part")
	}
	if size != ref.Size || count != int(ref.Chunks) {
		return Index{}, ErrOtherSize
	}
	return x, nil
}

// Part is a stored part. It implements protocol.Source.
type Part struct {
	index     Index
	content   protocol.Chunks // of a small or transient part
	file      *os.File        // of any other
	suffix    string          // of the file's name, after the root
	base      int64           // where its index begins in the file
	offsets   []int64         // in the file
	checksums []atomic.Uint64 // by chunk; see verifyChunk
}

var _ protocol.Source = (*Part)(nil)

// Chunks returns how many chunks the part has.
func (p *Part) Chunks() int { return len(p.index.Leaves) }

// Is reports whether the part has the size in ref. The caller has compared the roots.
func (p *Part) Is(ref protocol.Ref) bool {
	return p.index.size() == ref.Size && p.Chunks() == int(ref.Chunks)
}

// Chunk reads chunk i and checks it against its leaf.
func (p *Part) Chunk(i int) ([]byte, error) { return p.ChunkInto(i, nil) }

// ChunkInto reads chunk i into room, if that is large enough.
func (p *Part) ChunkInto(i int, room []byte) ([]byte, error) {
	if i < 0 || i >= p.Chunks() {
		return nil, fmt.Errorf("read chunk %d: there are only %d", i, p.Chunks())
	}
	if p.file == nil {
		return p.content[i], nil
	}
	if int(p.index.Lengths[i]) > cap(room) {
		room = make([]byte, p.index.Lengths[i])
	}
	chunk := room[:p.index.Lengths[i]]
	if _, err := p.file.ReadAt(chunk, p.offsets[i]); err != nil {
		return nil, fmt.Errorf("read %s: %w", p.file.Name(), err)
	}
	if !p.verifyChunk(i, chunk) {
		return nil, fmt.Errorf("%s is damaged in chunk %d", p.file.Name(), i)
	}
	return chunk, nil
}

// verifyChunk reports whether the disk returned chunk i unchanged. It compares the first reading with the leaf, and later ones with a
// checksum. Only this hospital writes there, and a hospital that receives the chunk compares it with the leaf anyway. Hashing it
// for each request and each sum would take longer than both.
func (p *Part) verifyChunk(i int, chunk []byte) bool {
	if sum := p.checksums[i].Load(); sum != 0 {
		return sum == checksum(chunk)
	}
	if protocol.Leaf(chunk) != p.index.Leaves[i] {
		return false
	}
	p.checksums[i].Store(checksum(chunk))
	return true
}

// checksum never returns 0, which stands for an unread chunk.
func checksum(chunk []byte) uint64 { return 1<<32 | uint64(crc32.Checksum(chunk, castagnoli)) }

// Has reports whether the part has a chunk i. All its chunks are here.
func (p *Part) Has(i int) bool { return i >= 0 && i < p.Chunks() }

// Index describes the part's chunks.
func (p *Part) Index() Index { return p.index }

// InMemory returns the content of a small part, or nil for a large one.
func (p *Part) InMemory() protocol.Chunks {
	if p.file != nil || p.index.size() > maxInMemory {
		return nil
	}
	return p.content
}

// Close closes the part's file.
func (p *Part) Close() error {
	if p.file == nil {
		return nil
	}
	return p.file.Close()
}

func newPart(f *os.File, base int64, x Index) *Part {
	p := &Part{file: f, base: base, index: x, checksums: make([]atomic.Uint64, len(x.Leaves))}
	p.computeOffsets()
	return p
}

// computeOffsets finds where the chunks lie in the file.
func (p *Part) computeOffsets() {
	p.offsets = make([]int64, len(p.index.Lengths))
	at := p.start()
	for i, n := range p.index.Lengths {
		p.offsets[i] = at
		at += int64(n)
	}
}

// start returns where the chunks begin in the file.
func (p *Part) start() int64 { return p.base + int64(4+leafSize*len(p.index.Lengths)) }

func (s *Parts) name(root protocol.Hash) string { return filepath.Join(s.dir, root.String()) }

// Held is a part of which some or all chunks are here.
type Held interface {
	Index() Index
	Has(i int) bool
	ChunkInto(i int, room []byte) ([]byte, error)
	Close() error
}

// Held opens the chunks of a part that are here, or returns fs.ErrNotExist.
func (s *Parts) Held(root protocol.Hash) (Held, error) {
	s.mu.Lock()
	w, ok := s.receiving[root]
	s.mu.Unlock()
	if ok {
		return partial{w}, nil
	}
	if w, err := s.Resume(root); !errors.Is(err, fs.ErrNotExist) {
		return w, err
	}
	return s.Open(root)
}

// Open opens a part, or returns fs.ErrNotExist.
func (s *Parts) Open(root protocol.Hash) (*Part, error) {
	s.mu.Lock()
	p := cmp.Or(s.small[root], s.transient[root])
	known, opened := s.indexes[root]
	s.mu.Unlock()
	if p != nil {
		return p, nil
	}

	f, err := os.Open(s.name(root) + known.suffix)
	if err != nil {
		return nil, err
	}
	if opened {
		known.file = f
		return &known, nil
	}

	p, err = readPart(f, root)
	if err != nil {
		f.Close()
		return nil, fmt.Errorf("read %s: %w", s.name(root), err)
	}
	s.cacheIndex(root, p)
	return p, nil
}

// cacheIndex keeps the index of a large part, and which chunks matched their leaves, for the next Open.
func (s *Parts) cacheIndex(root protocol.Hash, p *Part) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.indexes[root] = Part{index: p.index, suffix: p.suffix, offsets: p.offsets, checksums: p.checksums}
}

func readPart(f *os.File, root protocol.Hash) (*Part, error) {
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	x, err := readIndex(f, 0, root, info.Size())
	if err != nil {
		return nil, err
	}
	return newPart(f, 0, x), nil
}

// readIndex reads the index at base, and checks it against the root. size is the bytes of the index and the chunks together, or
// negative if that is unknown.
func readIndex(f *os.File, base int64, root protocol.Hash, size int64) (Index, error) {
	var count [4]byte
	if _, err := f.ReadAt(count[:], base); err != nil {
		return Index{}, err
	}
	chunks := binary.BigEndian.Uint32(count[:])
	index := int64(chunks) * leafSize
	if info, err := f.Stat(); err != nil || info.Size() < base+4+index { // a damaged count must not cause a huge allocation
		return Index{}, errors.Join(errShort, err)
	}
	data := make([]byte, index)
	if _, err := f.ReadAt(data, base+4); err != nil {
		return Index{}, err
	}

	ref := protocol.Ref{Root: root, Chunks: chunks, Size: uint64(size - 4 - index)}
	if size < 0 {
		ref.Size = 0
		for i := range int(chunks) {
			ref.Size += uint64(binary.BigEndian.Uint32(data[i*leafSize:]))
		}
	}
	return DecodeIndex(ref, data)
}

// Clear removes all parts except those that are being received, and those in keep that are not transient.
func (s *Parts) Clear(keep map[protocol.Hash]bool) error {
	kept := map[string]bool{}
	for root := range keep {
		for _, suffix := range []string{"", linkSuffix, entrySuffix} {
			kept[root.String()+suffix] = true
		}
	}

	s.syncing.Lock() // a pack must not be closed while it is synced
	defer s.syncing.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock() // nor a new one be removed
	clear(s.transient)
	maps.DeleteFunc(s.small, func(root protocol.Hash, _ *Part) bool { return !keep[root] })
	maps.DeleteFunc(s.indexes, func(root protocol.Hash, _ Part) bool { return !keep[root] })
	packs, err := s.clearSparse(keep)
	if err != nil {
		return err
	}
	for _, name := range packs {
		kept[name] = true
	}
	for root := range s.receiving {
		kept[root.String()+partialSuffix] = true
	}

	entries, err := os.ReadDir(s.dir)
	if err != nil {
		return err
	}
	var errs []error
	for _, e := range entries {
		if !kept[e.Name()] {
			if err := os.Remove(filepath.Join(s.dir, e.Name())); err != nil && !errors.Is(err, fs.ErrNotExist) {
				errs = append(errs, err)
			}
		}
	}
	return errors.Join(errs...)
}
