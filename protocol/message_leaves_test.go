package protocol

import (
	"math/rand/v2"
	"runtime"
	"testing"

	"consilium/internal/test/require"
)

// computedChunks computes its chunks into the reader's buffer, on any goroutine.
type computedChunks struct{ content Chunks }

func (computedChunks) IsConcurrent() {}

func (c computedChunks) Chunks() int { return len(c.content) }

func (c computedChunks) Chunk(i int) ([]byte, error) { return c.ChunkInto(i, nil) }

func (c computedChunks) ChunkInto(i int, buf []byte) ([]byte, error) {
	return append(buf[:0], c.content[i]...), nil
}

func TestRefsAreTheSameOnAnyNumberOfCores(t *testing.T) {
	random := rand.NewChaCha8([32]byte{})
	var sources []Source
	var want []Ref
	for _, count := range []int{0, 1, 45, 150} {
		var content Chunks
		var leaves []Hash
		ref := Ref{Chunks: uint32(count)}
		for i := range count {
			chunk := make([]byte, 1000+i/50) // runs of one length end within a batch
			_, _ = random.Read(chunk)        // it never fails
			content = append(content, chunk)
			leaves = append(leaves, Leaf(chunk))
			ref.Size += uint64(len(chunk))
		}
		ref.Root = Root(leaves)
		sources = append(sources, computedChunks{content})
		want = append(want, ref)
	}

	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	for _, procs := range []int{1, 3} {
		runtime.GOMAXPROCS(procs)
		refs, err := RefsOf(sources)
		require.NoError(t, err)
		parts, err := InMemory(sources)
		require.NoError(t, err)
		for i := range want {
			if refs[i] != want[i] || parts[i].Ref != want[i] {
				t.Errorf("source %d on %d cores is %v, and %v in memory, want %v", i, procs, refs[i], parts[i].Ref, want[i])
			}
		}
	}
}

func TestTheFirstValueBeyondALimitIsFound(t *testing.T) {
	const limit = 1000
	v := make(Vector, 600_000)
	v[0], v[1] = limit, -limit
	if i := v.indexBeyond(limit); i != -1 {
		t.Fatalf("value %d counts as beyond the limit", i)
	}

	for step, x := range []int64{limit + 1, -limit - 1, 1<<63 - 1, -1 << 63} {
		want := len(v) - 1 - 150_000*step
		v[want] = x
		if i := v.indexBeyond(limit); i != want {
			t.Errorf("%d is found at %d, want %d", x, i, want)
		}
	}
}
