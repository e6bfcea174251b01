package service

import (
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/internal/test/await"
	"consilium/internal/test/require"
	"consilium/node/frame"
	"consilium/node/streams"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// newQuietFederation returns when the exchanges of the start are over, and the periodic ones are not due for most of an interval.
func newQuietFederation(t *testing.T, n int) *federation {
	f := newFederation(t, n)
	for _, s := range f.services {
		await.Until(t, "all are connected", func() bool { return s.peers.reachable().Len() == n })
	}
	time.Sleep(time.Second)
	return f
}

// countExchanges counts the exchanges that any hospital begins from now on.
func (f *federation) countExchanges() *atomic.Int32 {
	var count atomic.Int32
	for _, s := range f.services {
		serve := s.asTask(f.t.Context(), s.peers.serveExchange)
		streams.Handle(s.hospital.Host, noticesProtocol, streams.Members(s.hospital), func(stream network.Stream, from streams.Caller) {
			count.Add(1)
			serve(stream, from)
		})
	}
	return &count
}

// losePushes makes hospital i acknowledge the pushes of one sender without storing them.
func (f *federation) losePushes(i int, of protocol.Party) {
	s := f.services[i]
	serve := s.asTask(f.t.Context(), s.peers.servePush)
	streams.Handle(s.hospital.Host, pushProtocol, streams.Members(s.hospital), func(stream network.Stream, from streams.Caller) {
		if from.Party != of {
			serve(stream, from)
			return
		}
		defer stream.Close()
		_ = frame.Write(stream, nil)
		_, _ = io.Copy(io.Discard, stream)
	})
}

// approvalsAt returns the number of approvals that hospital i knows of, in all studies.
func (f *federation) approvalsAt(i int) (count int) {
	s := f.services[i]
	require.NoError(f.t, s.inspect(f.t.Context(), func() error {
		for _, study := range s.book.Studies() {
			count += study.Approved().Len()
		}
		return nil
	}))
	return count
}

func TestNoticesArePushed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newQuietFederation(t, 4)
		exchanges := f.countExchanges()
		name := f.propose(0, "name = \"pilot\"\n"+small)
		time.Sleep(followUpDelay / 2)
		f.answer(1, name, true)
		time.Sleep(2 * followUpDelay)

		for i := range f.services {
			if got := f.approvalsAt(i); got != 2 {
				t.Errorf("hospital %d knows of %d approvals, want 2", i+1, got)
			}
		}
		if got := exchanges.Load(); got != 0 {
			t.Errorf("%d exchanges, want none", got)
		}
	})
}

func TestALostPushIsRepaired(t *testing.T) {
	const soon = 3 * followUpDelay // and before the periodic exchange
	for name, c := range map[string]struct {
		lose     func(*federation)
		approves int // hospital, from 0, that approves after the proposal; 0: none
		within   time.Duration
	}{
		"by the periodic exchange": {lose: func(f *federation) { f.losePushes(3, 1) }, within: 2 * exchangeInterval},
		"when its study is named":  {lose: func(f *federation) { f.losePushes(3, 1) }, approves: 1, within: followUpDelay / 2},
		"at once if the peer is of release 0.5.0": {
			lose:   func(f *federation) { f.services[3].hospital.Host.RemoveStreamHandler(pushProtocol) },
			within: soon,
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newQuietFederation(t, 4)
				c.lose(f)
				study := f.propose(0, "name = \"pilot\"\n"+small)
				want := 1
				if c.approves != 0 {
					f.wait(c.approves, study, proposal.Asked)
					f.answer(c.approves, study, true)
					want++
				}

				time.Sleep(c.within)
				if got := f.approvalsAt(3); got != want {
					t.Errorf("hospital 4 knows of %d approvals, want %d", got, want)
				}
			})
		})
	}
}

func TestALaterPushRevealsALostOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newQuietFederation(t, 4)
		f.losePushes(3, 2)
		study := f.propose(0, "name = \"pilot\"\n"+small)
		for _, i := range []int{1, 2} {
			time.Sleep(followUpDelay / 2)
			f.answer(i, study, true)
		}

		time.Sleep(3 * followUpDelay)
		if got := f.approvalsAt(3); got != 3 {
			t.Errorf("hospital 4 knows of %d approvals, want 3", got)
		}
	})
}

func TestPeriodicExchangesDoNotGrowWithTheFederation(t *testing.T) {
	now := time.Now()
	others := protocol.AllOf(100).Minus(protocol.NewSet(1))
	p := &presence{hellos: make([]hello, 101), synced: others}
	if due := p.duePeers(others, others, now); due.Len() != 1 {
		t.Errorf("all are connected: %v are due, want one", due.Parties())
	}

	// The exchange with 7 has failed, and only 50 and 60 report 100.
	connected := others.Minus(protocol.NewSet(100))
	p.setSynced(7, false)
	p.hellos[50] = hello{at: now, Connected: []protocol.Party{100}}
	p.hellos[60] = p.hellos[50]
	if due := p.duePeers(others, connected, now); !due.Has(7) || !due.Has(50) || due.Len() > 2+searchFanout {
		t.Errorf("%v are due, want 7, 50 and at most %d others", due.Parties(), searchFanout)
	}
}

// The overview is replaced by every reconcile, and so counts them.
func TestOnlyAnOpenStudyIsReconciledEverySecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newQuietFederation(t, 3)
		s := f.services[0]
		reconciled := func() (seconds int) {
			for range 30 {
				s.hospital.Overview(nil)
				time.Sleep(time.Second)
				if s.hospital.Status().Studies != nil {
					seconds++
				}
			}
			return seconds
		}

		if got := reconciled(); got > 20 {
			t.Errorf("without a study: in %d of 30 seconds, want 3 to 12", got)
		}
		f.propose(0, "name = \"pilot\"\n"+small)
		if got := reconciled(); got <= 20 {
			t.Errorf("with an open study: in %d of 30 seconds, want all", got)
		}
	})
}
