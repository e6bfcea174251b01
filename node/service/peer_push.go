package service

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/internal/base/clock"
	"consilium/node/frame"
	"consilium/node/streams"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// A push is a hello followed by the sender's new notices, which the receiver acknowledges with an empty frame. It is only a shortcut:
// whenever it fails, the sender begins an exchange.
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
func (x *peers) push(n *proposal.Notice) {
	for _, party := range x.hospital.Connected() {
		switch {
		case !x.presence.knows(party): // what it may read depends on its release
			x.startExchange(party)
		case x.mayRead(party, n):
			x.enqueue(party, func(p *pending) {
				p.notices = append(p.notices, n)
				p.digest = x.book.Digest()
			})
		}
	}
}

// startExchange has an exchange with a hospital begin in the background, after any that is running.
func (x *peers) startExchange(party protocol.Party) {
	x.enqueue(party, func(p *pending) { p.exchange = true })
}

// enqueue adds to what is waiting for a hospital, and starts its delivery unless that runs.
func (x *peers) enqueue(party protocol.Party, add func(*pending)) {
	x.outbox.Lock()
	defer x.outbox.Unlock()

	add(&x.outbox.queues[party])
	if !x.outbox.busy[party] {
		x.outbox.busy[party] = true
		x.startDelivery(party)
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
func (x *peers) deliver(ctx context.Context, party protocol.Party) {
	for ctx.Err() == nil {
		p, ok := x.outbox.take(party)
		if !ok {
			return
		}

		// An exchange carries the queued notices too.
		if p.exchange || x.pushOnce(ctx, party, p) != nil {
			x.exchange(ctx, party)
		}
	}
}

func (x *peers) pushOnce(ctx context.Context, party protocol.Party, p pending) error {
	var frames bytes.Buffer // written at once, a statement fits one packet
	if err := errors.Join(x.sendHello(&frames, p.digest), x.sendNotices(&frames, p.notices)); err != nil {
		return err
	}
	return streams.Call(ctx, x.hospital, party, pushProtocol, exchangeTimeout, func(stream network.Stream) error {
		if _, err := frames.WriteTo(stream); err != nil {
			return err
		}
		_, err := frame.Read(stream, 0)
		return err
	})
}

// servePush stores pushed notices. It fails for those that need an exchange, which their sender then begins.
func (x *peers) servePush(ctx context.Context, stream network.Stream, from streams.Caller) error {
	party := from.Party
	if !x.presence.knows(party) {
		return errors.New("the peer pushes notices before it knows this node's release")
	}
	theirs, err := x.receiveHello(stream, party)
	if err != nil {
		return err
	}
	notices, err := x.readNotices(stream, party)
	if err != nil {
		return err
	}

	if err := x.owner.call(ctx, func() error { return x.receivePushed(ctx, party, theirs.Digest, notices) }); err != nil {
		return err
	}
	return x.hospital.Traffic.WriteFrame(stream, nil)
}

// receivePushed is receive for a push, whose sender's book has the given digest. If this book differs from it, one of them has missed
// a push, or will get it in a moment. So a single exchange follows a burst of pushes, with the last sender whose book differed.
func (x *peers) receivePushed(ctx context.Context, from protocol.Party, digest protocol.Hash, notices []*proposal.Notice) error {
	if err := x.owner.receive(from, notices); err != nil {
		return err
	}
	for _, n := range notices {
		if !x.book.Holds(n) {
			return errors.New("the peer pushes a notice about a study that is unknown here")
		}
	}
	if x.book.Digest() == digest {
		return nil
	}

	if x.followUp.party == 0 {
		x.tasks.Go(func() {
			if clock.Sleep(ctx, followUpDelay) {
				x.owner.post(ctx, x.compareAfterPush)
			}
		})
	}
	x.followUp = followUp{from, digest}
	return nil
}

// followUp is a push after which the books differed. party is 0 if there is none.
type followUp struct {
	party  protocol.Party
	digest protocol.Hash
}

func (x *peers) compareAfterPush() {
	if x.book.Digest() != x.followUp.digest {
		x.startExchange(x.followUp.party)
	}
	x.followUp = followUp{}
}
