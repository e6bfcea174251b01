package bulk

import (
	"bytes"
	"context"
	"errors"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/await"
	"consilium/internal/test/require"
	"consilium/node/streams"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/node/nodetest"
	"consilium/node/store"
	"consilium/protocol"
)

func TestMain(m *testing.M) { nodetest.Main(m) }

// listening returns exchanges of connected hospitals, on loopback.
func listening(t *testing.T, n int) (ctx context.Context, all []*Exchange) {
	t.Helper()
	_, all, end := open(t, nodetest.Honest(t, max(n, 3)), n)
	t.Cleanup(end)
	ctx, cancel := await.Context(t)
	t.Cleanup(cancel)
	return ctx, all
}

// virtually runs a test with the exchanges of n hospitals on a simulated network, in virtual time. The lines have 100 Mbit/s, and
// 20 ms between any two hospitals. Minutes pass in a second, and waits are exact.
func virtually(t *testing.T, n int, test func(ctx context.Context, t *testing.T, all []*Exchange)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := nodetest.Honest(t, max(n, 3))
		defer f.Simulate().Close()
		ctx, all, end := open(t, f, n)
		defer end()
		test(ctx, t, all)
	})
}

// open opens the first n hospitals of a federation, and waits until they are connected. end closes them. ctx is for
// tests in virtual time, and ends after a minute.
func open(t *testing.T, f *nodetest.Federation, n int) (ctx context.Context, all []*Exchange, end func()) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	connected := make(chan struct{}, n*n)
	for i := range n {
		h, err := f.Open(i, f.Options(i))
		require.NoError(t, err)
		parts, err := store.OpenParts(filepath.Join(h.Home, "parts"))
		require.NoError(t, err)
		h.OnConnect(func(protocol.Party) {
			select {
			case connected <- struct{}{}:
			default:
			}
		})
		all = append(all, New(h, parts, func(protocol.Party) bool { return true }))
	}
	for _, x := range all {
		require.NoError(t, x.hospital.Listen())
	}
	for _, x := range all {
		for len(x.hospital.Connected()) < n-1 {
			<-connected
		}
	}
	return ctx, all, func() {
		cancel()
		for _, x := range all {
			if err := x.hospital.Close(); err != nil {
				t.Error(err)
			}
		}
	}
}

// sent returns how many bytes a hospital has sent.
func (x *Exchange) sent() int64 { return x.hospital.Traffic.Read().StreamBytes }

// chunks returns content with count different chunks.
func chunks(t *testing.T, count int) (protocol.Chunks, protocol.Ref) {
	t.Helper()
	content := protocol.Chunks{}
	for i := range count {
		content = append(content, bytes.Repeat([]byte{byte(i)}, protocol.ChunkSize))
	}
	ref, err := protocol.RefOf(content)
	require.NoError(t, err)
	return content, ref
}

// has stores a new part with count chunks at some hospitals.
func has(t *testing.T, count int, some ...*Exchange) (protocol.Chunks, protocol.Ref) {
	t.Helper()
	content, ref := chunks(t, count)
	for _, x := range some {
		require.NoError(t, x.parts.Put(ref, content))
	}
	return content, ref
}

func indexOf(content protocol.Chunks) (x store.Index) {
	for _, chunk := range content {
		x.Lengths = append(x.Lengths, uint32(len(chunk)))
		x.Leaves = append(x.Leaves, protocol.Leaf(chunk))
	}
	return x
}

func fill(t *testing.T, w *store.Writer, content protocol.Chunks, held func(i int) bool) {
	t.Helper()
	for i, chunk := range content {
		if held(i) {
			require.NoError(t, w.Write(i, chunk))
		}
	}
}

// holding stores some chunks of a part at a hospital, which is still fetching the rest.
func (x *Exchange) holding(t *testing.T, content protocol.Chunks, ref protocol.Ref, held func(i int) bool) {
	t.Helper()
	w, err := x.parts.Create(ref, indexOf(content))
	require.NoError(t, err)
	t.Cleanup(w.Abort)
	fill(t, w, content, held)
}

// holdingSome stores some chunks of a part at a hospital that wants only these.
func (x *Exchange) holdingSome(t *testing.T, content protocol.Chunks, ref protocol.Ref, held func(i int) bool) {
	t.Helper()
	w, err := x.parts.Sparse(ref, indexOf(content), false)
	require.NoError(t, err)
	fill(t, w.Writer, content, held)
}

func (x *Exchange) mustFetch(ctx context.Context, t *testing.T, from protocol.Party, ref protocol.Ref) {
	t.Helper()
	part, err := x.Fetch(ctx, from, ref)
	require.NoError(t, err)
	defer part.Close()
	if got, err := protocol.RefOf(part); err != nil || got != ref {
		t.Fatalf("another part came: %v", err)
	}
}

// fetchInVain lets a hospital fetch parts that never come, until the test ends.
func (x *Exchange) fetchInVain(ctx context.Context, t *testing.T, from protocol.Party, refs ...protocol.Ref) {
	t.Helper()
	ctx, cancel := context.WithCancel(ctx)
	var all sync.WaitGroup
	for _, ref := range refs {
		all.Go(func() {
			if part, err := x.Fetch(ctx, from, ref); err == nil {
				t.Error("a part came that nobody gives")
				part.Close()
			}
		})
	}
	t.Cleanup(func() { cancel(); all.Wait() })
}

// inTime fetches a part, which must not take longer than limit of virtual time.
func (x *Exchange) inTime(ctx context.Context, t *testing.T, from protocol.Party, ref protocol.Ref, limit time.Duration) {
	t.Helper()
	began := time.Now()
	x.mustFetch(ctx, t, from, ref)
	if took := time.Since(began); took > limit {
		t.Errorf("the part came after %v", took)
	} else {
		t.Logf("the part came after %v", took)
	}
}

// answers replaces a hospital's handler for requests for parts.
func (x *Exchange) answers(handler network.StreamHandler) {
	x.hospital.Host.SetStreamHandler(partProtocol, handler)
}

// cutStream breaks after left bytes. Bytes sent earlier arrive, because what a reset destroys depends on the transport.
type cutStream struct {
	network.Stream
	left int
}

func (s *cutStream) Write(b []byte) (int, error) {
	if s.left -= len(b); s.left < 0 {
		n, _ := s.Stream.Write(b[:max(0, s.left+len(b))])
		_ = s.CloseWrite()
		return n, errors.New("cut")
	}
	return s.Stream.Write(b)
}

// serveAnybody is the honest handler without its audience, for tests that wrap it.
func (x *Exchange) serveAnybody(s network.Stream) {
	x.serve(s, streams.Caller{Party: x.hospital.PartyOf(s.Conn().RemotePeer())})
}
