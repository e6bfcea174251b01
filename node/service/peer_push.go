package service

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/node/frame"
	"consilium/node/internal/streams"
	"consilium/node/proposal"
	"consilium/protocol"
)

// A push is a hello followed by the sender's new notices, which the receiver acknowledges with an empty frame. It is only a shortcut:
// whenever it fails, as it does with releases up to 0.5.0, the sender begins an exchange.
const (
	pushProtocol = "/consilium/push/1"
	// followUpDelay is how long books may differ after a push before they are compared. Other pushes are often still on their way.
	followUpDelay = time.Second
)

// outbox holds what is waiting to go to each hospital. One goroutine at a time serves a hospital, so that a statement does not
// overtake its proposal, and requests for an exchange coalesce.
type outbox struct {
	sync.Mutex
	queues [protocol.MaxParties + 1]pending
	busy   [protocol.MaxParties + 1]bool
}

// pending is what is waiting to go to one hospital.
type pending struct {
	notices  []*proposal.Notice
	digest   protocol.Hash // of the book after the last of them
	exchange bool
}

// push sends a new notice of this hospital to all connected peers that may read it. It runs in the main loop.
func (s *Service) push(n *proposal.Notice) {
	for _, party := range s.hospital.Connected() {
		switch {
		case !s.presence.knows(party): // what it may read depends on its release
			s.startExchange(party)
		case s.mayRead(party, n):
			s.enqueue(party, func(p *pending) {
				p.notices = append(p.notices, n)
				p.digest = s.book.Digest()
			})
		}
	}
}

// startExchange has an exchange with a hospital begin in the background, after any that is running.
func (s *Service) startExchange(party protocol.Party) {
	s.enqueue(party, func(p *pending) { p.exchange = true })
}

// enqueue adds to what is waiting for a hospital, and starts its delivery unless that runs.
func (s *Service) enqueue(party protocol.Party, add func(*pending)) {
	s.outbox.Lock()
	defer s.outbox.Unlock()

	add(&s.outbox.queues[party])
	if !s.outbox.busy[party] {
		s.outbox.busy[party] = true
		s.startDelivery(party)
	}
}

// take empties a hospital's queue. If it was empty, take returns false, and the next enqueue starts a new delivery.
func (o *outbox) take(party protocol.Party) (p pending, ok bool) {
	o.Lock()
	defer o.Unlock()

	p = o.queues[party]
	o.queues[party] = pending{}
	o.busy[party] = p.exchange || len(p.notices) > 0
	return p, o.busy[party]
}

// deliver serves a hospital's queue until it is empty.
func (s *Service) deliver(ctx context.Context, party protocol.Party) {
	for ctx.Err() == nil {
		p, ok := s.outbox.take(party)
		if !ok {
			return
		}

		// An exchange carries the queued notices too.
		if p.exchange || s.pushOnce(ctx, party, p) != nil {
			s.exchange(ctx, party)
		}
	}
}

func (s *Service) pushOnce(ctx context.Context, party protocol.Party, p pending) error {
	var frames bytes.Buffer // written at once, a statement fits one packet
	if err := errors.Join(s.sendHello(&frames, p.digest), s.sendNotices(&frames, p.notices)); err != nil {
		return err
	}
	return streams.Call(ctx, s.hospital, party, pushProtocol, exchangeTimeout, func(stream network.Stream) error {
		if _, err := frames.WriteTo(stream); err != nil {
			return err
		}
		_, err := frame.Read(stream, 0)
		return err
	})
}

// servePush stores pushed notices. It fails for those that need an exchange, which their sender then begins.
func (s *Service) servePush(ctx context.Context, stream network.Stream, from streams.Caller) error {
	party := from.Party
	if !s.presence.knows(party) {
		return errors.New("the peer pushes notices before it knows this node's release")
	}
	theirs, err := s.receiveHello(stream, party)
	if err != nil {
		return err
	}
	notices, err := s.readNotices(stream, party)
	if err != nil {
		return err
	}

	if err := s.call(ctx, func() error { return s.receivePushed(ctx, party, theirs.Digest, notices) }); err != nil {
		return err
	}
	return s.writeFrame(stream, nil)
}

// receivePushed is receive for a push, whose sender's book has the given digest. If this book differs from it, one of them has missed
// a push, or will get it in a moment. So a single exchange follows a burst of pushes, with the last sender whose book differed.
func (s *Service) receivePushed(ctx context.Context, from protocol.Party, digest protocol.Hash, notices []*proposal.Notice) error {
	if err := s.receive(from, notices); err != nil {
		return err
	}
	for _, n := range notices {
		if !s.book.Holds(n) {
			return errors.New("the peer pushes a notice about a study that is unknown here")
		}
	}
	if s.book.Digest() == digest {
		return nil
	}

	if s.followUp.party == 0 {
		s.tasks.Go(func() {
			select {
			case <-ctx.Done():
			case <-time.After(followUpDelay):
				s.post(ctx, s.compareAfterPush)
			}
		})
	}
	s.followUp = followUp{from, digest}
	return nil
}

// followUp is a push after which the books differed. party is 0 if there is none.
type followUp struct {
	party  protocol.Party
	digest protocol.Hash
}

func (s *Service) compareAfterPush() {
	if s.book.Digest() != s.followUp.digest {
		s.startExchange(s.followUp.party)
	}
	s.followUp = followUp{}
}
