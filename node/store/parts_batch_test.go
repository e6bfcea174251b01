package store

import (
	"errors"
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol"
)

func TestWriterTakesConsecutiveChunksOnlyIfAllMatch(t *testing.T) {
	const size = 1000
	content, ref, x := tenChunks(t, size)
	w, err := openParts(t, t.TempDir()).Sparse(ref, x, false)
	require.NoError(t, err)

	right := slices.Concat(content[1:]...)
	wrong := [][]byte{nil, right[:len(right)-1], slices.Concat(right, content[0]), right[size:]}
	for at := 0; at < len(right); at += size {
		flipped := slices.Clone(right)
		flipped[at] ^= 1
		wrong = append(wrong, flipped)
	}
	for i, batch := range wrong {
		if err := w.Write(1, batch); !errors.Is(err, ErrMismatch) {
			t.Errorf("wrong batch %d: %v, want a mismatch", i, err)
		}
	}
	w.mustHold(t, content)

	require.NoError(t, w.Write(4, content[4]))
	require.NoError(t, w.Write(1, right))
	w.mustHold(t, content, 1, 2, 3, 4, 5, 6, 7, 8, 9)
}

// inPlace is a source that overwrites the buffer that it is given.
type inPlace struct{ protocol.Source }

func (s inPlace) ChunkInto(i int, room []byte) ([]byte, error) {
	chunk, err := s.Chunk(i)
	return append(room[:0], chunk...), err
}

func TestSpoolReusesNoBufferBeforeItsChunkIsHashed(t *testing.T) {
	large, _, _ := tenChunks(t, protocol.ChunkSize)
	small, _, _ := tenChunks(t, 300)
	sources := []protocol.Source{inPlace{slices.Concat(large, large, small[:1])}, inPlace{small}, inPlace{large[3:]}}
	want, err := protocol.RefsOf(sources)
	require.NoError(t, err)

	parts, err := openParts(t, t.TempDir()).Spool(sources)
	require.NoError(t, err)
	for i, part := range parts {
		stored, err := protocol.RefOf(part.Source)
		if err != nil || part.Ref != want[i] || stored != want[i] {
			t.Errorf("part %d is named %v and holds %v (%v), want %v", i, part.Ref, stored, err, want[i])
		}
		require.NoError(t, part.Source.(*Part).Close())
	}
}
