package service

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/node"
	"consilium/node/frame"
	"consilium/node/streams"
	"consilium/node/study"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// A hospital pushes its new notices to its peers (peer_push.go). Anti-entropy repairs what that misses: two hospitals compare digests
// of their books and, if these differ, send each other what is missing. They do so when they connect, when a push has failed, and
// periodically with a few peers.
const (
	noticesProtocol = "/consilium/notices/1"
	exchangeTimeout = 30 * time.Second
	maxHello        = 4 << 10
	maxIDs          = 32 << 20
	maxSent         = 256 << 20 // bytes of notices in one direction
)

// hello opens an exchange in both directions.
type hello struct {
	Version   string             `json:"version"`
	Computes  map[study.Kind]int `json:"computes,omitempty"` // the computation's version number, by kind of study
	Connected []protocol.Party   `json:"connected"`          // the sender's connected peers
	Digest    protocol.Hash      `json:"digest"`             // of the sender's notices
	Roster    protocol.Hash      `json:"roster"`             // the sender's roster; members adopt a new one at different times
	About     Hospital           `json:"about,omitzero"`     // the sender's description of itself
	Failing   protocol.Hash      `json:"failing,omitzero"`   // the ID of a study that the sender cannot compute at present

	at time.Time // when it was received
}

// peers keeps this hospital's book of notices in step with those of the other members, and knows from their hellos who is reachable and
// which release each runs. It makes no decisions about studies.
type peers struct {
	hospital *node.Hospital
	owner    bookOwner
	tasks    *node.Tasks
	presence presence
	outbox   outbox
	// startDelivery serves a hospital's queue in the outbox, in the background.
	startDelivery func(protocol.Party)

	// These make up this hospital's hello.
	settledRoster protocol.Hash
	about         atomic.Pointer[Hospital]
	failing       atomic.Pointer[protocol.Hash]
	computes      map[study.Kind]int // study.Computations, except in tests

	// Only the owner's goroutine touches these.
	book     *proposal.Book
	followUp followUp
}

// bookOwner is the goroutine that owns the book: the main loop of a [Service].
type bookOwner interface {
	call(context.Context, func() error) error
	inspect(context.Context, func() error) error
	post(context.Context, func())
	wake()
	receive(from protocol.Party, notices []*proposal.Notice) error
}

func newPeers(h *node.Hospital, book *proposal.Book, owner bookOwner, tasks *node.Tasks) *peers {
	x := &peers{
		hospital:      h,
		owner:         owner,
		tasks:         tasks,
		presence:      presence{hellos: make([]hello, h.Parties()+1)},
		settledRoster: h.Roster.Settled().Hash(),
		computes:      study.Computations,
		book:          book,
	}
	x.failing.Store(&protocol.Hash{})
	return x
}

// exchangeLoop starts the periodic exchanges. A change of this hospital's description goes to all peers.
func (x *peers) exchangeLoop(ctx context.Context) {
	others := protocol.NewSet(x.hospital.Others()...)
	tick := time.NewTicker(exchangeInterval)
	defer tick.Stop()

	for {
		connected := protocol.NewSet(x.hospital.Connected()...)
		x.presence.Lock()
		due := x.presence.duePeers(others, connected, time.Now())
		x.presence.Unlock()
		if x.refreshAbout() {
			due = connected
		}
		for _, party := range due.Parties() {
			x.startExchange(party)
		}

		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// forward starts an exchange with every connected hospital that the sender of new notices does not reach.
func (x *peers) forward(from protocol.Party) {
	x.presence.Lock()
	reached := protocol.NewSet(x.presence.hellos[from].Connected...)
	x.presence.Unlock()

	for _, party := range x.hospital.Connected() {
		if party != from && !reached.Has(party) {
			x.startExchange(party)
		}
	}
}

// exchange runs an exchange with a hospital. Failures are normal, and the next interval repeats it.
func (x *peers) exchange(ctx context.Context, party protocol.Party) {
	err := x.exchangeOnce(ctx, party)
	x.presence.setSynced(party, err == nil)
	if err != nil && ctx.Err() == nil {
		x.hospital.Logger.Debug("compare notices", "hospital", x.hospital.Name(party), "error", err)
	}
}

// exchangeOnce is the initiator's side of an exchange: it pulls first, and then pushes.
func (x *peers) exchangeOnce(ctx context.Context, party protocol.Party) error {
	return streams.Call(ctx, x.hospital, party, noticesProtocol, exchangeTimeout, func(stream network.Stream) error {
		same, err := x.exchangeHellos(ctx, stream, party)
		if err != nil || same {
			return err
		}

		if err := x.sendIDs(ctx, stream); err != nil {
			return err
		}
		if err := x.receiveNotices(ctx, stream, party); err != nil {
			return err
		}
		return x.sendMissing(ctx, stream, party)
	})
}

// serveExchange is the responder's side: it pushes first, and then pulls.
func (x *peers) serveExchange(ctx context.Context, stream network.Stream, from streams.Caller) error {
	party := from.Party
	same, err := x.exchangeHellos(ctx, stream, party)
	if errors.Is(err, errOtherRoster) { // a reset could keep this hospital's hello from the peer, which warns its operator too
		return nil
	}
	if err != nil || same {
		return err
	}

	if err := x.sendMissing(ctx, stream, party); err != nil {
		return err
	}
	if err := x.sendIDs(ctx, stream); err != nil {
		return err
	}
	return x.receiveNotices(ctx, stream, party)
}

// exchangeHellos sends this hospital's hello and stores the peer's. same reports that their digests are equal.
func (x *peers) exchangeHellos(ctx context.Context, stream io.ReadWriter, party protocol.Party) (same bool, err error) {
	var digest protocol.Hash
	if err := x.owner.inspect(ctx, func() error { digest = x.book.Digest(); return nil }); err != nil {
		return false, err
	}
	if err := x.sendHello(stream, digest); err != nil {
		return false, err
	}

	theirs, err := x.receiveHello(stream, party)
	if err != nil {
		return false, err
	}
	x.owner.wake()
	return theirs.Digest == digest, nil
}

func (x *peers) sendHello(stream io.Writer, digest protocol.Hash) error {
	mine := hello{
		Version:   node.Version,
		Computes:  x.computes,
		Connected: x.hospital.Connected(),
		Digest:    digest,
		Roster:    x.settledRoster,
		About:     *x.about.Load(),
		Failing:   *x.failing.Load(),
	}

	data, err := json.Marshal(mine)
	if len(data) > maxHello { // the peer would refuse the whole hello, and the description is optional
		mine.About = Hospital{}
		data, err = json.Marshal(mine)
	}
	if err != nil {
		return err
	}
	return x.hospital.Traffic.WriteFrame(stream, data)
}

var errOtherRoster = errors.New("the peer has another roster")

// receiveHello reads a peer's hello and stores it, unless it returns errOtherRoster or another error.
func (x *peers) receiveHello(stream io.Reader, party protocol.Party) (theirs hello, err error) {
	data, err := frame.Read(stream, maxHello)
	if err == nil {
		err = json.Unmarshal(data, &theirs)
	}
	if err != nil {
		return hello{}, err
	}

	if theirs.Roster != x.settledRoster {
		x.warnOtherRoster(party)
		return hello{}, errOtherRoster
	}
	for _, p := range theirs.Connected {
		if p < 1 || p > protocol.MaxParties {
			return hello{}, fmt.Errorf("the peer reports a connection to hospital %d, and numbers are from 1 to %d", p, protocol.MaxParties)
		}
	}

	theirs.at = time.Now()
	x.presence.Lock()
	defer x.presence.Unlock()
	x.presence.otherRosterSince[party] = time.Time{}
	x.presence.hellos[party] = theirs
	return theirs, nil
}

// warnOtherRoster warns the operator once a hospital's roster has differed for longer than a change of members normally takes.
func (x *peers) warnOtherRoster(party protocol.Party) {
	x.presence.Lock()
	since := x.presence.otherRosterSince[party]
	if since.IsZero() {
		x.presence.otherRosterSince[party] = time.Now()
	}
	x.presence.Unlock()
	if !since.IsZero() && time.Since(since) > 2*exchangeInterval {
		x.hospital.Trouble(party, "has another roster: either that hospital or this one has yet to confirm a change of members")
	}
}

func (x *peers) sendIDs(ctx context.Context, stream io.Writer) error {
	var ids []byte
	if err := x.owner.inspect(ctx, func() error { ids = x.book.IDs(); return nil }); err != nil {
		return err
	}
	return x.hospital.Traffic.WriteFrame(stream, ids)
}

// sendMissing reads the IDs of the peer's notices, and sends those that it lacks and may read.
func (x *peers) sendMissing(ctx context.Context, stream io.ReadWriter, party protocol.Party) error {
	ids, err := frame.Read(stream, maxIDs)
	if err != nil {
		return err
	}

	var missing []*proposal.Notice
	if err := x.owner.inspect(ctx, func() (err error) {
		missing, err = x.book.Lacked(ids)
		missing = x.readable(party, missing)
		return err
	}); err != nil {
		return err
	}
	return x.sendNotices(stream, missing)
}

// sendNotices sends each notice in a frame, and an empty frame to end the list.
func (x *peers) sendNotices(stream io.Writer, notices []*proposal.Notice) error {
	for _, n := range notices {
		if err := x.hospital.Traffic.WriteFrame(stream, n.Encode()); err != nil {
			return err
		}
	}
	return x.hospital.Traffic.WriteFrame(stream, nil)
}

func (x *peers) receiveNotices(ctx context.Context, stream io.Reader, party protocol.Party) error {
	notices, err := x.readNotices(stream, party)
	if err != nil || len(notices) == 0 {
		return err
	}
	return x.owner.call(ctx, func() error { return x.owner.receive(party, notices) })
}

// readNotices reads notices up to an empty frame.
func (x *peers) readNotices(stream io.Reader, party protocol.Party) (notices []*proposal.Notice, err error) {
	for total := 0; ; {
		data, err := frame.Read(stream, proposal.MaxNotice)
		if err != nil {
			return nil, err
		}
		if len(data) == 0 {
			return notices, nil
		}
		if total += len(data); total > maxSent {
			return nil, fmt.Errorf("the peer has sent more than %d bytes of notices", maxSent)
		}

		n, err := proposal.Decode(data)
		if err != nil {
			x.hospital.Refused(party, err.Error())
			return nil, err
		}
		notices = append(notices, &n)
	}
}
