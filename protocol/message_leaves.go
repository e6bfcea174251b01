package protocol

import (
	"encoding/binary"
	"runtime"
	"slices"

	"consilium/internal/base/cores"
	"consilium/internal/base/hashes"
)

// This file reads and hashes the chunks of long parts on all cores.

// ConcurrentSource is a Source that several goroutines may read at once.
type ConcurrentSource interface {
	Source
	IsConcurrent()
}

// ChunksPerCore is how many chunks a core takes at a time.
const ChunksPerCore = hashes.Lanes

const leafDomain = "consilium/chunk/1"

// Leaf returns the Merkle leaf of a chunk (RFC 6962, section 2.1).
func Leaf(chunk []byte) Hash { return Digest(leafDomain, chunk) }

// Leaves returns the Merkle leaf of each chunk.
func Leaves(chunks [][]byte) []Hash {
	leaves := make([]Hash, len(chunks))
	if len(chunks) == 1 { // as in most messages
		leaves[0] = Leaf(chunks[0])
		return leaves
	}

	cores.Spans(len(chunks), ChunksPerCore, func(from, to int) {
		// Chunks of one length are hashed together, after what Digest writes before a field.
		for from < to {
			length := len(chunks[from])
			end := from + 1
			for end < to && len(chunks[end]) == length {
				end++
			}
			prefix := binary.BigEndian.AppendUint32(appendBytes(nil, []byte(leafDomain)), uint32(length))
			hashes.Sum256(leaves[from:end], prefix, chunks[from:end])
			from = end
		}
	})
	return leaves
}

// maxBatch bounds the chunks that ReadLeaves has in memory.
const maxBatch = 8 * ChunksPerCore

// ReadLeaves reads the sources once, and calls visit with each chunk, its leaf, and the index of its source. It takes chunk i of all of
// them before chunk i+1, because the parts of a deal compute their chunks together. A chunk is valid only during its visit.
func ReadLeaves(sources []Source, visit func(source int, chunk []byte, leaf Hash) error) error {
	order := interleave(sources)
	size := min(ChunksPerCore*runtime.GOMAXPROCS(0), maxBatch)
	buffers := make([][]byte, min(size, len(order)))
	if len(order) > size { // a single batch would not use them twice
		for i := range buffers {
			buffers[i] = ChunkBuffer()
		}
	}

	for batch := range slices.Chunk(order, size) {
		chunks := make(Chunks, len(batch))
		err := readEach(sources, len(batch), func(i int) (err error) {
			chunks[i], err = ReadChunk(sources[batch[i].source], batch[i].chunk, buffers[i])
			return err
		})
		if err != nil {
			return err
		}

		for i, leaf := range Leaves(chunks) {
			if err := visit(batch[i].source, chunks[i], leaf); err != nil {
				return err
			}
		}
	}
	return nil
}

// chunkPlace names a chunk of one of several sources.
type chunkPlace struct{ source, chunk int }

// interleave lists the first chunk of each source, then the second of each, and so on.
func interleave(sources []Source) (order []chunkPlace) {
	for chunk, more := 0, true; more; chunk++ {
		more = false
		for i, s := range sources {
			if chunk < s.Chunks() {
				order = append(order, chunkPlace{i, chunk})
				more = true
			}
		}
	}
	return order
}

// readEach calls read(0), …, read(count−1): on all cores if the sources that it reads allow that, and otherwise in order.
func readEach(sources []Source, count int, read func(i int) error) error {
	span := ChunksPerCore
	for _, s := range sources {
		if _, concurrent := s.(ConcurrentSource); !concurrent {
			span = max(span, count)
		}
	}

	return cores.TrySpans(count, span, func(from, to int) (err error) {
		for i := from; i < to && err == nil; i++ {
			err = read(i)
		}
		return err
	})
}

// ReadAll reads all chunks of a source into memory.
func ReadAll(s Source) (Chunks, error) {
	chunks := make(Chunks, s.Chunks())
	err := readEach([]Source{s}, len(chunks), func(i int) (err error) {
		chunks[i], err = s.Chunk(i)
		return err
	})
	if err != nil {
		return nil, err
	}
	return chunks, nil
}
