package store

import (
	"errors"
	"io/fs"
	"os"
	"sync"
	"testing"

	"consilium/internal/base/durable"
	"consilium/internal/test/require"
	"consilium/protocol"
)

// transientParts returns a store with a transient whole part, and chunks 3 and 4 of a transient sparse one.
func transientParts(t *testing.T) (s *Parts, whole protocol.Ref, sparse Sparse, content protocol.Chunks) {
	t.Helper()
	s = openParts(t, t.TempDir())
	content, ref, x := tenChunks(t, protocol.ChunkSize)
	sparse, err := s.Sparse(ref, x, true)
	require.NoError(t, err)
	for _, i := range []int{3, 4} {
		require.NoError(t, sparse.Write(i, content[i]))
	}

	parts, err := s.Hold([]protocol.Source{content[1:]})
	require.NoError(t, err)
	return s, parts[0].Ref, sparse, content
}

func mustServe(t *testing.T, s *Parts, ref protocol.Ref) {
	t.Helper()
	p, err := s.Open(ref.Root)
	require.NoError(t, err)
	defer p.Close()
	if found, err := protocol.RefOf(p); err != nil || found != ref || p.InMemory() != nil {
		t.Fatalf("a large part holds %v (%v), want %v; it counts as small: %v", found, err, ref, p.InMemory() != nil)
	}
}

func TestTransientPartsAreServedButNeverWritten(t *testing.T) {
	s, whole, sparse, content := transientParts(t)
	require.NoError(t, s.Sync())
	mustServe(t, s, whole)
	sparse.mustHold(t, content, 3, 4)
	if files, err := os.ReadDir(s.dir); err != nil || len(files) > 0 {
		t.Errorf("the folder has %v (%v)", files, err)
	}

	require.NoError(t, s.Clear(map[protocol.Hash]bool{whole.Root: true, sparse.ref.Root: true}))
	for _, root := range []protocol.Hash{whole.Root, sparse.ref.Root} {
		if _, err := s.Held(root); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("a transient part outlives its round: %v", err)
		}
	}
}

func TestSpilledPartsSurviveARestart(t *testing.T) {
	s, whole, sparse, content := transientParts(t)
	require.NoError(t, s.Sync()) // must not make the chunks count as synced

	var download sync.WaitGroup
	download.Go(func() {
		if err := sparse.Write(5, content[5]); err != nil {
			t.Error(err)
		}
	})
	require.NoError(t, s.Spill())
	download.Wait()
	require.NoError(t, sparse.Write(9, content[9]))
	require.NoError(t, s.Sync())
	sparse.mustHold(t, content, 3, 4, 5, 9)

	restarted := openParts(t, s.dir)
	mustServe(t, restarted, whole)
	resumed, err := restarted.Resume(sparse.ref.Root)
	require.NoError(t, err)
	resumed.mustHold(t, content, 3, 4, 5, 9)
}

func TestAKeptPartIsSyncedBeforeItGetsItsName(t *testing.T) {
	s := openParts(t, t.TempDir())
	content, ref, _ := tenChunks(t, protocol.ChunkSize)

	var named []bool // at each sync
	defer durable.ObserveSyncs(s.dir, func(*os.File) {
		_, err := os.Stat(s.name(ref.Root))
		named = append(named, err == nil)
	})()
	parts, err := s.Keep([]protocol.Source{content})
	require.NoError(t, err)
	require.NoError(t, parts[0].Source.(*Part).Close())

	if len(named) != 2 || named[0] || !named[1] {
		t.Errorf("the part had its name at the syncs: %v, want one of the file without it, and one of the folder with it", named)
	}
	mustServe(t, openParts(t, s.dir), ref)
}
