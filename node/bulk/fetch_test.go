package bulk

import (
	"bytes"
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/node/nodetest"
	"consilium/protocol"
)

// TestFetchGoesOnBehindACut: a broken connection in the middle of a body costs only the chunks in flight. Received chunks are not
// requested again.
func TestFetchGoesOnBehindACut(t *testing.T) {
	long.SkipIfShort(t)

	for _, count := range []int{20, 100} { // from one hospital, and from several
		ctx, all := listening(t, 2)
		_, ref := has(t, count, all[0])
		var cuts atomic.Int32 // the first answers are cut off
		all[0].answers(func(s network.Stream) {
			if cuts.Add(1) <= 3 {
				s = &cutStream{Stream: s, left: 7 * protocol.ChunkSize}
			}
			all[0].serveAnybody(s)
		})
		all[1].mustFetch(ctx, t, 1, ref)
		sent := all[0].sent()
		if useful := int64(ref.Size); sent > useful+useful/20+3*protocol.ChunkSize || cuts.Load() < 4 {
			t.Fatalf("%d cuts, %d bytes were sent for a part of %d: more than what was in flight", cuts.Load(), sent, useful)
		}
	}
}

// TestFetchFromSeveralHospitals: a large part comes from several hospitals at once, none of which has all of it. No chunk comes
// twice.
func TestFetchFromSeveralHospitals(t *testing.T) {
	long.SkipIfShort(t)

	ctx, all := listening(t, 4)
	content, ref := chunks(t, 120)
	for i, x := range all[:3] {
		x.holding(t, content, ref, func(chunk int) bool { return chunk/10%3 == i })
	}
	all[3].mustFetch(ctx, t, 0, ref)
	total := int64(0)
	for i, x := range all[:3] {
		sent := x.sent()
		if sent < 40*protocol.ChunkSize {
			t.Errorf("hospital %d sent %d bytes", i+1, sent)
		}
		total += sent
	}
	if useful := int64(ref.Size); total > useful+useful/50 {
		t.Errorf("%d bytes were sent for a part of %d", total, useful)
	}
}

// TestFetchTakesTheTimeOfTheNetwork: a small part takes two round trips, and the time that the transport needs to reach full
// speed. There is no further wait.
func TestFetchTakesTheTimeOfTheNetwork(t *testing.T) {
	virtually(t, 2, func(ctx context.Context, t *testing.T, all []*Exchange) {
		for _, count := range []int{1, 4, 20} {
			_, ref := has(t, count, all[0])
			line := time.Duration(ref.Size) * 8 * time.Second / 100e6
			all[1].inTime(ctx, t, 1, ref, 200*time.Millisecond+2*line)
		}
	})
}

// TestSameBodyIsFetchedOnce: a body that two hospitals announce, or that is wanted twice, comes once.
func TestSameBodyIsFetchedOnce(t *testing.T) {
	ctx, all := listening(t, 3)
	_, ref := has(t, 100, all[:2]...)
	var group sync.WaitGroup
	for i := range 4 {
		group.Go(func() { all[2].mustFetch(ctx, t, protocol.Party(1+i%2), ref) })
	}
	group.Wait()
	sent := all[0].sent() + all[1].sent()
	if useful := int64(ref.Size); sent > useful+useful/20 {
		t.Errorf("%d bytes were sent for a part of %d", sent, useful)
	}
}

// TestFetchGoesOnAfterARestart: a hospital that stops during a download resumes it. Chunks on its disk are not requested again.
func TestFetchGoesOnAfterARestart(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		f := nodetest.Honest(t, 3)
		defer f.Simulate().Close()
		ctx, all, end := open(t, f, 2)
		content, ref := chunks(t, 30)
		const before = 12
		all[0].holding(t, content, ref, func(i int) bool { return i < before })
		short, cancel := context.WithTimeout(ctx, 5*time.Second) // long enough for the chunks that exist
		defer cancel()
		if _, err := all[1].Fetch(short, 0, ref); err == nil {
			t.Fatal("all of it came")
		}
		if sent := all[0].sent(); sent < before*protocol.ChunkSize {
			t.Fatalf("only %d bytes were sent: the test shows nothing", sent)
		}
		end()

		ctx, all, end = open(t, f, 2)
		defer end()
		require.NoError(t, all[0].parts.Put(ref, content))
		all[1].mustFetch(ctx, t, 1, ref)
		sent := all[0].sent()
		left := int64(len(content)-before) * protocol.ChunkSize
		if sent > left+left/20 {
			t.Errorf("%d bytes were sent for the %d that were missing", sent, left)
		}
	})
}

func some(ref protocol.Ref, from protocol.Party, first, count uint32) protocol.Want {
	return protocol.Want{From: from, Ref: ref, First: first, Count: count, Each: protocol.ChunkSize}
}

// TestFetchSomeChunks: some chunks come from the owner or, if it is gone, from hospitals that have some of them. Other chunks are
// not sent, and none is sent again after a broken connection.
func TestFetchSomeChunks(t *testing.T) {
	long.SkipIfShort(t)

	ctx, all := listening(t, 4)
	content, ref := has(t, 40, all[0])
	mustRead := func(x *Exchange, want protocol.Want) {
		t.Helper()
		source, err := x.ReceiveChunks(ctx, want)
		require.NoError(t, err)
		require.NoError(t, x.parts.Sync())
		for i := int(want.First); i < int(want.First+want.Count); i++ {
			if chunk, err := source.Chunk(i); err != nil || !bytes.Equal(chunk, content[i]) {
				t.Fatalf("chunk %d: %v", i, err)
			}
		}
	}
	var cuts atomic.Int32
	all[0].answers(func(s network.Stream) {
		if cuts.Add(1) <= 2 {
			s = &cutStream{Stream: s, left: 5 * protocol.ChunkSize}
		}
		all[0].serveAnybody(s)
	})
	mustRead(all[3], some(ref, 1, 10, 12))
	mustRead(all[3], some(ref, 1, 38, 2))
	sent := all[0].hospital.Traffic.Read().PartBytes
	if useful := int64(14 * protocol.ChunkSize); sent > useful+useful/20+3*protocol.ChunkSize {
		t.Errorf("%d bytes were sent for %d", sent, useful)
	}
	if _, err := all[3].parts.Open(ref.Root); err == nil {
		t.Error("a part of which some chunks are here opens as a whole")
	}
	// The owner is gone. Hospitals 2, 3 and 4 have some chunks each.
	all[0].hospital.Host.RemoveStreamHandler(partProtocol)
	all[1].holdingSome(t, content, ref, func(i int) bool { return i < 3 })
	all[2].holdingSome(t, content, ref, func(i int) bool { return i >= 3 && i < 8 })
	mustRead(all[3], some(ref, 1, 1, 5))
	mustRead(all[1], some(ref, 1, 12, 8)) // from hospital 4
}

// TestSlowLineIsSpared: a hospital with a line ten times slower than the others' announces a large part. The others exchange its
// chunks, so the part crosses that line 1.4 times instead of three times. It is more than once because the first requests are
// sent without knowing those of the others.
func TestSlowLineIsSpared(t *testing.T) {
	long.SkipIfShort(t)

	virtually(t, 4, func(ctx context.Context, t *testing.T, all []*Exchange) {
		_, ref := has(t, 100, all[0])
		line := make(chan struct{}, 1)
		all[0].answers(func(s network.Stream) { all[0].serveAnybody(&slowStream{s, line}) })
		began := time.Now()
		var group sync.WaitGroup
		for _, x := range all[1:] {
			group.Go(func() { x.mustFetch(ctx, t, 1, ref) })
		}
		group.Wait()
		sent := all[0].sent()
		useful := int64(ref.Size)
		t.Logf("the slow line carried %.2f times the part, in %v", float64(sent)/float64(useful), time.Since(began))
		if sent > useful*5/2 {
			t.Errorf("the slow line carried %.2f times the part", float64(sent)/float64(useful))
		}
	})
}

// slowStream shares a line that takes 50 ms for a frame, in virtual time.
type slowStream struct {
	network.Stream
	line chan struct{}
}

func (s *slowStream) Write(b []byte) (int, error) {
	s.line <- struct{}{}
	<-time.After(50 * time.Millisecond)
	<-s.line
	return s.Stream.Write(b)
}

func TestPartsGoOnlyToHospitalsThatAreAdmitted(t *testing.T) {
	virtually(t, 3, func(ctx context.Context, t *testing.T, all []*Exchange) {
		all[0] = New(all[0].hospital, all[0].parts, func(p protocol.Party) bool { return p == 2 })
		_, ref := has(t, 1, all[0])

		briefly, cancel := context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
		if _, err := all[2].Fetch(briefly, 1, ref); err == nil {
			t.Error("a hospital that is not admitted gets the part")
		}
		all[1].mustFetch(ctx, t, 1, ref)
	})
}

func TestHalfAChunkCountsAsProgress(t *testing.T) {
	virtually(t, 2, func(ctx context.Context, t *testing.T, all []*Exchange) {
		_, ref := has(t, 20, all[0])
		all[0].answers(func(s network.Stream) { all[0].serveAnybody(&cutStream{Stream: s, left: protocol.ChunkSize / 2}) })
		all[1].fetchInVain(ctx, t, 1, ref)

		time.Sleep(10 * time.Second)
		if all[1].Received() == 0 {
			t.Error("no progress is reported")
		}
	})
}
