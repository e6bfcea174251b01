package store

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/protocol"
)

const (
	stateMagic    = "consilium state 2\n"
	stateMagicOld = "consilium state 1\n"
)

// State is what a round starts from. Its bytes are Head and then Body, which may be a large model and is never copied.
type State struct{ Head, Body []byte }

// File returns the file for the state of a round, in the folder of a study. It replaces that of the round before.
func (s State) File(dir string, round uint64) durable.File {
	head := append(binary.BigEndian.AppendUint64([]byte(stateMagic), round), s.Head...)
	sum := crc32.Update(crc32.Checksum(head, castagnoli), castagnoli, s.Body)
	return durable.File{Name: stateName(dir), Data: head, More: [][]byte{s.Body, binary.BigEndian.AppendUint32(nil, sum)}}
}

func stateName(dir string) string { return filepath.Join(dir, "state") }

// chunks cuts the state into chunks. It copies only those that contain some of Head.
func (s State) chunks() protocol.Chunks {
	// shared is how many bytes of Body fill up the last chunk of Head.
	shared := min(len(s.Body), protocol.ChunkSize-len(s.Head)%protocol.ChunkSize)
	chunks := slices.Collect(slices.Chunk(slices.Concat(s.Head, s.Body[:shared]), protocol.ChunkSize))
	return slices.AppendSeq(chunks, slices.Chunk(s.Body[shared:], protocol.ChunkSize))
}

// PutState serves a state as a part, and returns its name. If the study's folder dir has a state file, that must hold this state.
// A large state is then served from a hard link to the file, which outlives its replacement in the next round.
func (s *Parts) PutState(dir string, state State) (protocol.Ref, error) {
	return s.putLinked(stateName(dir), linkSuffix, state)
}

// putLinked serves the content of a file that has the layout of a state file.
func (s *Parts) putLinked(file, suffix string, state State) (protocol.Ref, error) {
	chunks := state.chunks()
	x := indexOf(chunks)
	ref := x.ref()

	link := s.name(ref.Root) + suffix
	if ref.Size <= maxInMemory {
		return ref, s.Put(ref, chunks)
	}
	if err := os.Link(file, link); err != nil && !errors.Is(err, fs.ErrExist) { // before the first round, or no hard links
		return ref, s.Put(ref, chunks)
	}

	// The file has no index, and its content begins after the magic and the round.
	p := newPart(nil, 0, x)
	for i := range p.offsets {
		p.offsets[i] = int64(len(stateMagic) + 8 + i*protocol.ChunkSize)
	}
	p.suffix = suffix
	s.cacheIndex(ref.Root, p)
	return ref, nil
}

// linkSuffix follows the root in the name of a link to a state file.
const linkSuffix = ".state"

// ReadState returns the round to run and the state that it starts from. found is false when there is no file.
// The [SumLog] of a training may lead on to a later round.
func ReadState(dir string) (round uint64, state []byte, found bool, err error) {
	return readStateFile(stateName(dir))
}

func readStateFile(name string) (round uint64, state []byte, found bool, err error) {
	b, err := durable.ReadFile(name)
	if b == nil || err != nil {
		return 0, nil, false, err
	}
	if bytes.HasPrefix(b, []byte(stateMagicOld)) {
		return 0, nil, false,
			fmt.Errorf("%s was written by an earlier version of this program: finish the study with that version, or restart it in a "+
				"home without %s",
				name, filepath.Dir(name))
	}
	end := len(b) - 4
	if end < len(stateMagic)+8 || !bytes.HasPrefix(b, []byte(stateMagic)) ||
		crc32.Checksum(b[:end], castagnoli) != binary.BigEndian.Uint32(b[end:]) {
		return 0, nil, false, &DamagedError{name, int64(len(b)), "the checksum does not match"}
	}
	return binary.BigEndian.Uint64(b[len(stateMagic):]), b[len(stateMagic)+8 : end], true, nil
}
