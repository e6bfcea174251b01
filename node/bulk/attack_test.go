package bulk

import (
	"bytes"
	"context"
	"io"
	"sync/atomic"
	"testing"
	"time"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/node/frame"
	"consilium/node/nodetest"
	"consilium/protocol"
)

// nowhere returns the name of a part that no hospital has.
func nowhere(i, count int) protocol.Ref {
	return protocol.Ref{
		Root:   protocol.Hash{0xff, byte(i)},
		Chunks: uint32(count),
		Size:   uint64(count) * protocol.ChunkSize,
	}
}

// slowly serves a part one chunk at a time, and waits before each.
func slowly(x *Exchange, wait time.Duration) network.StreamHandler {
	return func(s network.Stream) { x.serveAnybody(&lateStream{s, x, wait}) }
}

type lateStream struct {
	network.Stream
	exchange *Exchange
	wait     time.Duration
}

func (s *lateStream) Write(b []byte) (int, error) {
	if len(b) > protocol.ChunkSize {
		select {
		case <-time.After(s.wait):
		case <-s.exchange.hospital.Life().Done():
		}
	}
	return s.Stream.Write(b)
}

// TestWithheldBodiesBlockNobody: some hospitals announce bodies and do not send them, because they lie or have died. Bodies of
// other hospitals still arrive, even with more such hospitals than parts are fetched at once.
func TestWithheldBodiesBlockNobody(t *testing.T) {
	virtually(t, 4, func(ctx context.Context, t *testing.T, all []*Exchange) {
		_, ref := has(t, 20, all[1])
		var withheld []protocol.Ref
		for i := range 3 * fetchAtOnce {
			withheld = append(withheld, nowhere(i, 20+60*(i%2)))
		}
		all[3].fetchInVain(ctx, t, 1, withheld...)
		<-time.After(2 * time.Second)
		all[3].inTime(ctx, t, 2, ref, 3*time.Second)
	})
}

// TestAnotherSizeKeepsNothingFromComing: a liar announces another hospital's part first, with a wrong size. The part still
// arrives, and the hospitals that serve it are not blamed.
func TestAnotherSizeKeepsNothingFromComing(t *testing.T) {
	virtually(t, 4, func(ctx context.Context, t *testing.T, all []*Exchange) {
		_, ref := has(t, 20, all[1])
		larger := ref
		longer := ref
		larger.Size++
		longer.Chunks++
		all[3].fetchInVain(ctx, t, 1, larger, longer)
		<-time.After(2 * time.Second)
		all[3].inTime(ctx, t, 2, ref, 3*time.Second)
		<-time.After(10 * time.Second) // the part has arrived by now
		if refusals := all[3].hospital.Refusals(); len(refusals) != 1 || refusals["h1"] == 0 {
			t.Errorf("blamed: %v", refusals)
		}
	})
}

// TestSlowBodiesBlockNobody: bodies that come almost too slowly do not block others either.
func TestSlowBodiesBlockNobody(t *testing.T) {
	long.SkipIfShort(t)

	virtually(t, 4, func(ctx context.Context, t *testing.T, all []*Exchange) {
		_, ref := has(t, 20, all[1])
		all[0].answers(slowly(all[0], chunkTimeout-time.Second))
		var slow []protocol.Ref
		for i := range 2 * fetchAtOnce {
			_, ref := has(t, 21+60*(i%2)+i, all[0])
			slow = append(slow, ref)
		}
		all[3].fetchInVain(ctx, t, 1, slow...)
		<-time.After(time.Second)
		all[3].inTime(ctx, t, 2, ref, 8*time.Second)
	})
}

// TestSlowAnnouncerIsGoneAround: a hospital announces a body and sends it slowly, or only to some. The others get it from each
// other.
func TestSlowAnnouncerIsGoneAround(t *testing.T) {
	long.SkipIfShort(t)

	for name, handler := range map[string]func(x *Exchange) network.StreamHandler{
		"a chunk at a time": func(x *Exchange) network.StreamHandler { return slowly(x, chunkTimeout-time.Second) },
		"silent":            func(*Exchange) network.StreamHandler { return func(s network.Stream) { _, _ = io.Copy(io.Discard, s) } },
		"an index and no more": func(x *Exchange) network.StreamHandler {
			return func(s network.Stream) {
				data, err := frame.Read(s, 64)
				if err != nil {
					return
				}
				q, _ := frame.DecodePartRequest(data)
				_ = x.answer(s, 1, q, nil)
				_, _ = io.Copy(io.Discard, s)
			}
		},
	} {
		for _, count := range nodetest.Sample(t, 10, 100) {
			t.Run(name, func(t *testing.T) {
				virtually(t, 3, func(ctx context.Context, t *testing.T, all []*Exchange) {
					_, ref := has(t, count, all[:2]...)
					all[0].answers(handler(all[0]))
					all[2].inTime(ctx, t, 1, ref, 3*askElsewhere)
				})
			})
		}
	}
}

// lying answers with the index of another hospital's part, claims to have all of it, and sends wrong chunks.
func lying(t *testing.T, holder *Exchange, ref protocol.Ref, asked *atomic.Int32) network.StreamHandler {
	return func(s network.Stream) {
		defer s.Close()
		for {
			data, err := frame.Read(s, 64)
			if err != nil {
				return
			}
			q, err := frame.DecodePartRequest(data)
			switch {
			case err != nil:
				t.Error(err)
				return
			case q.What == frame.PartIndex:
				part, err := holder.parts.Held(ref.Root)
				if err != nil {
					t.Error(err)
					return
				}
				_ = frame.Write(s, part.Index().Encode())
				part.Close()
			case q.What == frame.PartHeld:
				_ = frame.Write(s, frame.EncodeHeld(int(ref.Chunks), func(int) bool { return true }))
			default:
				asked.Add(1)
				for range q.Count {
					_ = frame.Write(s, bytes.Repeat([]byte{99}, protocol.ChunkSize))
				}
			}
		}
	}
}

// TestFetchLeavesALiar: a part comes from another hospital if the first one sends wrong chunks, or none.
func TestFetchLeavesALiar(t *testing.T) {
	ctx, all := listening(t, 3)
	_, ref := has(t, 80, all[1])
	all[0].answers(lying(t, all[1], ref, new(atomic.Int32)))
	all[2].mustFetch(ctx, t, 1, ref)
	if all[2].hospital.Refusals()["h1"] == 0 {
		t.Error("the liar is not named")
	}
}

// TestLiarIsNotAskedAgain: a liar that sends wrong chunks is asked only once for each part.
func TestLiarIsNotAskedAgain(t *testing.T) {
	long.SkipIfShort(t)

	virtually(t, 3, func(ctx context.Context, t *testing.T, all []*Exchange) {
		content, ref := chunks(t, 5*spanLength)
		all[1].holding(t, content, ref, func(i int) bool { return i != 3*spanLength }) // the last chunk does not come
		var asked atomic.Int32
		all[0].answers(lying(t, all[1], ref, &asked))
		all[2].fetchInVain(ctx, t, 1, ref)
		<-time.After(time.Minute)
		if asked.Load() == 0 || asked.Load() > 2*spansAtOnce {
			t.Errorf("the liar was asked for chunks %d times", asked.Load())
		}
	})
}

// TestWhoDoesNotReadIsNotSentTo: a hospital that requests chunks and does not read them gets no more than fits the transport's
// window. After a while its stream is closed.
func TestWhoDoesNotReadIsNotSentTo(t *testing.T) {
	virtually(t, 2, func(ctx context.Context, t *testing.T, all []*Exchange) {
		content, ref := has(t, 600, all[0]) // 39 MB
		s, err := all[1].hospital.NewStream(ctx, 1, partProtocol)
		require.NoError(t, err)
		defer s.Reset()
		request := frame.PartRequest{Root: ref.Root, What: frame.PartChunks, Count: uint32(len(content))}
		require.NoError(t, frame.Write(s, request.Encode()))
		<-time.After(chunkTimeout - time.Second)
		if sent := all[0].sent(); sent > 10<<20 {
			t.Errorf("%d bytes were sent to somebody who reads none", sent)
		}
		<-time.After(2 * time.Second)
		if _, err := io.Copy(io.Discard, s); err == nil {
			t.Error("the stream is still open")
		}
	})
}

// TestFetchRefusesOddChunks: a part whose chunks have another length than the round's is not fetched, because it could not be
// added up.
func TestFetchRefusesOddChunks(t *testing.T) {
	long.SkipIfShort(t)

	ctx, all := listening(t, 2)
	odd := protocol.Chunks{make([]byte, protocol.ChunkSize-1), make([]byte, protocol.ChunkSize), make([]byte, 1)}
	ref, err := protocol.RefOf(odd)
	require.NoError(t, err)
	require.NoError(t, all[0].parts.Put(ref, odd))

	fetching, cancel := context.WithCancel(ctx)
	defer cancel()
	ended := make(chan error, 1)
	go func() { _, err := all[1].ReceiveChunks(fetching, some(ref, 1, 0, 1)); ended <- err }()
	await.Until(t, "the sender is named", func() bool { return all[1].hospital.Refusals()["h1"] > 0 })
	cancel()
	if <-ended == nil {
		t.Error("a part in odd chunks was fetched")
	}

	// Other downloads continue meanwhile.
	_, good := has(t, 3, all[0])
	for range fetchAtOnce*sources + 1 {
		go all[1].ReceiveChunks(ctx, some(ref, 1, 0, 1))
	}
	if _, err := all[1].ReceiveChunks(ctx, some(good, 1, 0, 3)); err != nil {
		t.Error(err)
	}
}
