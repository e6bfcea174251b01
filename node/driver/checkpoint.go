package driver

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"slices"
	"sync/atomic"

	"consilium/internal/base/cores"
	"consilium/internal/base/durable"
	"consilium/node/store"
	"consilium/protocol"
)

// The state of a training has the model, the optimiser's moments and perhaps the best model, and is up to sixteen times as large as
// the sum that changes it. So a round writes and hashes only its sum, as an entry of a log, and the whole state becomes a checkpoint
// when the log has grown to a few times its size. A restart replays the log.
//
// All hospitals make their checkpoints after the same rounds. The description of a round then names a manifest, which lists the
// checkpoint and the entries, and a hospital that is behind fetches those that it lacks. Each entry has a checksum of the state that
// it leads to, so hospitals whose states differ notice that in the next round.
const (
	minLoggedState = 256 << 10 // bytes; a smaller state is written whole, and travels with the posts of its round
	maxEntries     = 64        // bounds the time of a replay where sums are short
	maxLog         = 3         // times the state; a longer log saves few writes, and a hospital that is behind fetches all of it
)

// Replayer applies the entries of a log of sums. The zero value refuses every entry.
type Replayer struct {
	Computation int       // which each entry names
	Apply       applyFunc // Work.Apply, which must be a pure function and must not depend on who is in the sum
}

type applyFunc = func(state []byte, sum protocol.Vector) ([]byte, error)

// unsaved has the pieces of a position that are not on the disk yet.
type unsaved struct {
	checkpoint *position // nil: the one on the disk remains
	entries    [][]byte  // of the rounds just before the position
}

// asCheckpoint returns what has to be saved to make a position a checkpoint.
func asCheckpoint(p position) unsaved { return unsaved{checkpoint: &p} }

// logOrCheckpoint decides how to save the position after the present round, whose sum may be nil. The decision depends only on what
// all hospitals have in common.
func (n *Node) logOrCheckpoint(next position, sum protocol.Vector) (position, unsaved) {
	ends := n.applied != nil && !n.applied.more
	// A checkpoint is due if the study keeps no log, at the first and the last round, for a small state, and after maxEntries.
	if !n.study.LogsSums || n.round == 0 || ends || len(next.state) <= minLoggedState || len(n.pieces) > maxEntries {
		return next, asCheckpoint(next)
	}

	// It is also due once the log would be too large.
	width := wordSize(sum)
	size := uint64(width * len(sum))
	for _, entry := range n.pieces[1:] {
		size += entry.Size
	}
	if size >= maxLog*uint64(len(next.state)) {
		return next, asCheckpoint(next)
	}

	next.pieces = n.pieces
	return next, unsaved{entries: [][]byte{encodeEntry(n.cfg.Replayer.Computation, next, sum, width)}}
}

// files returns the files that save a position. The checkpoint comes first, so that a crash leaves no entry without it.
func (u unsaved) files(dir string, next position) (files []durable.File) {
	if c := u.checkpoint; c != nil {
		files = append(files, c.encode().File(dir, c.round))
	}
	for i, entry := range u.entries {
		files = append(files, store.SumLog(dir).File(next.round-uint64(len(u.entries)-i), entry))
	}
	return files
}

// servePieces offers the newly saved pieces of a position to other hospitals, and returns the references of all its pieces. A
// checkpoint without entries is left to nameState.
func (n *Node) servePieces(next position, u unsaved) ([]protocol.Ref, error) {
	if len(u.entries) == 0 {
		return nil, nil
	}

	pieces := slices.Clone(next.pieces)
	if u.checkpoint != nil {
		ref, err := n.parts.PutState(n.dir, u.checkpoint.encode())
		if err != nil {
			return nil, err
		}
		pieces = []protocol.Ref{ref}
	}
	for i, entry := range u.entries {
		ref, err := n.parts.PutEntry(store.SumLog(n.dir), next.round-uint64(len(u.entries)-i), entry)
		if err != nil {
			return nil, err
		}
		pieces = append(pieces, ref)
	}
	return pieces, nil
}

// nameState returns the reference by which the round's description names the position, and serves the position to hospitals that
// are behind.
func (n *Node) nameState() (protocol.Ref, error) {
	if len(n.pieces) > 1 {
		return n.putPart(protocol.Chunks{encodeManifest(n.pieces)}, n.round)
	}

	ref, err := n.parts.PutState(n.dir, n.position.encode())
	n.partRounds[ref.Root] = n.round
	n.pieces = []protocol.Ref{ref}
	return ref, err
}

// replayLog advances from the checkpoint that the node has read to the end of its log.
func (n *Node) replayLog() error {
	log := store.SumLog(n.dir)
	from := n.round
	err := log.Read(from, func(entry []byte) (err error) {
		u := unsaved{entries: [][]byte{entry}}
		// The checkpoint is served together with the first entry. nameState would serve it only without entries.
		if n.round == from {
			u.checkpoint = new(n.position)
		}

		next, err := n.position.replay(entry, n.cfg.Replayer)
		if err != nil {
			return err
		}
		next.pieces = n.pieces
		next.pieces, err = n.servePieces(next, u)
		n.position = next
		return err
	})
	return errors.Join(err, log.Trim(from))
}

// saveCheckpoint makes a position the checkpoint, and then deletes the entries that led to it.
func saveCheckpoint(dir string, p position) error {
	if err := durable.WriteFiles(0o600, p.encode().File(dir, p.round)); err != nil {
		return err
	}
	return store.SumLog(dir).Trim(p.round)
}

// An entry begins with entryMagic and a byte for the number of its computation, which decides how the sum is decoded and applied. Then
// come the checksum of the state after its round, the size of a word, the length of the sum, the sum, and the position after the round
// without its state. A position with tries follows a round that is repeated, and has the state of the one before.
const (
	entryMagic = "entry"
	entryHead  = 4 + 1 + 8 // from the checksum to the length
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// wordSize returns how many bytes an entry takes for each value of a sum.
func wordSize(sum protocol.Vector) int {
	var isWide atomic.Bool
	cores.Spans(len(sum), cores.Values, func(from, to int) {
		var bits int64
		for _, x := range sum[from:to] {
			bits |= x - math.MinInt32 // from 0 to 2³²−1 if x fits
		}
		if bits>>32 != 0 {
			isWide.Store(true)
		}
	})
	if isWide.Load() {
		return 8
	}
	return 4
}

// encodeEntry takes the sum's wordSize, which costs a pass over the sum.
func encodeEntry(computation int, next position, sum protocol.Vector, size int) []byte {
	head := next.encode().Head
	b := store.LargeBuffer[byte](len(entryMagic) + 1 + entryHead + size*len(sum) + len(head))[:0]
	b = append(append(b, entryMagic...), byte(computation))
	b = append(binary.BigEndian.AppendUint32(b, crc32.Checksum(next.state, castagnoli)), byte(size))
	b = binary.BigEndian.AppendUint64(b, uint64(len(sum)))

	words := b[len(b):][:size*len(sum)]
	cores.Spans(len(sum), cores.Values, func(from, to int) { sum[from:to].PutWords(words[size*from:], size) })
	return append(b[:len(b)+len(words)], head...)
}

// logAdvice ends the errors of a replay. Going back to the checkpoint is no way out: the hospital would sign again in finished rounds.
const logAdvice = "run the release that wrote the log, or restore this home from a backup, after which it fetches the model from the others"

var errEntry = errors.New("an entry of the log of sums cannot be decoded: " + logAdvice)

// replay returns the position after the entry of this position's round.
func (p position) replay(entry []byte, r Replayer) (position, error) {
	rest, named := bytes.CutPrefix(entry, []byte(entryMagic))
	switch {
	case !named || len(rest) == 0 || r.Apply == nil:
		return position{}, errEntry
	case int(rest[0]) != r.Computation:
		return position{}, fmt.Errorf("the log of sums was written by version %d of the computation, but this release uses "+
			"version %d: %s", rest[0], r.Computation, logAdvice)
	}
	return p.applyEntry(rest[1:], r.Apply)
}

// applyEntry is replay for an entry from its checksum on.
func (p position) applyEntry(entry []byte, apply applyFunc) (position, error) {
	if len(entry) < entryHead {
		return position{}, errEntry
	}
	size := uint64(entry[4])
	length := binary.BigEndian.Uint64(entry[5:])
	words := entry[entryHead:]
	if size != 4 && size != 8 || length > uint64(len(words))/size {
		return position{}, errEntry
	}
	next, err := decodePosition(words[size*length:])
	if err != nil || next.round != p.round+1 || len(next.state) > 0 {
		return position{}, errEntry
	}

	var sum protocol.Vector // stays nil for an optional round that had none
	if length > 0 {
		sum = make(protocol.Vector, length)
	}
	for i := range sum {
		if size == 4 {
			sum[i] = int64(int32(binary.BigEndian.Uint32(words[4*i:])))
		} else {
			sum[i] = int64(binary.BigEndian.Uint64(words[8*i:]))
		}
	}

	next.state = p.state
	if next.tries == 0 {
		next.state, err = apply(p.state, sum) // tries > 0 means that the round had no sum, and left the state as it was
	}
	if err == nil && crc32.Checksum(next.state, castagnoli) != binary.BigEndian.Uint32(entry) {
		err = errors.New("it leads to another state than when it was logged: " + logAdvice)
	}
	if err != nil {
		return position{}, fmt.Errorf("replay the sum of round %d: %w", p.round, err)
	}
	return next, nil
}

// manifestMagic cannot begin a position, whose first eight bytes are its round.
const (
	manifestMagic = "consilium manifest 1\n"
	refSize       = len(protocol.Hash{}) + 4 + 8
)

func encodeManifest(pieces []protocol.Ref) []byte {
	b := []byte(manifestMagic)
	for _, ref := range pieces {
		b = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(append(b, ref.Root[:]...), ref.Chunks), ref.Size)
	}
	return b
}

// decodeManifest returns the checkpoint and the entries that a manifest lists, or nil if data is no manifest.
func decodeManifest(data []byte) (pieces []protocol.Ref) {
	list, found := bytes.CutPrefix(data, []byte(manifestMagic))
	if !found || len(list)%refSize != 0 {
		return nil
	}

	for b := range slices.Chunk(list, refSize) {
		pieces = append(pieces, protocol.Ref{
			Root:   protocol.Hash(b),
			Chunks: binary.BigEndian.Uint32(b[refSize-12:]),
			Size:   binary.BigEndian.Uint64(b[refSize-8:]),
		})
	}
	return pieces
}
