package service

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"

	"consilium/node"
	"consilium/node/frame"
	"consilium/node/internal/attachments"
	"consilium/node/internal/binding"
	"consilium/node/internal/streams"
	"consilium/node/proposal"
	"consilium/node/study"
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

// open registers the stream handlers, lets the hospital listen, and starts the exchanges, which run until ctx ends. The returned
// function removes the handlers.
func (s *Service) open(ctx context.Context) (close func(), err error) {
	h := s.hospital
	s.startDelivery = func(party protocol.Party) { s.tasks.Go(func() { s.deliver(ctx, party) }) }
	s.refreshAbout()

	var served []libp2p.ID
	handle := func(id libp2p.ID, to streams.Audience, serve handler, aliases ...libp2p.ID) {
		streams.Handle(h.Host, id, to, s.asTask(ctx, serve), aliases...)
		served = append(served, id)
	}

	members := streams.Members(h)
	handle(noticesProtocol, members, s.serveExchange)
	handle(pushProtocol, members, s.servePush)
	handle(historyProtocol, members, s.serveHistory)
	handle(attachments.DocumentProtocol, members, s.attachments.ServeDocument)
	handle(setsProtocol, members, s.serveSets)
	handle(headOffer, members, s.serveHead, headProtocol)
	handle(resultProtocol, s.participants(ctx, s.getsResult), s.serveResult)
	handle(saltProtocol, s.participants(ctx, s.getsResult), s.serveSalt)
	handle(attachments.BlobProtocol, s.participants(ctx, s.hasApproved), s.attachments.ServeBlob)
	handle(binding.Protocol, s.participants(ctx, s.knowsStudy), s.serveBinding)

	unwatch := h.OnConnect(func(party protocol.Party) {
		s.startExchange(party)
		if len(s.history) > 0 {
			s.tasks.Go(func() { s.syncHistory(ctx, party) })
		}
	})

	close = func() {
		for _, each := range served {
			h.Host.RemoveStreamHandler(each)
		}
		unwatch()
	}

	if err := h.Listen(); err != nil {
		close()
		return nil, err
	}
	s.tasks.Go(func() { s.exchangeLoop(ctx) })
	return close, nil
}

// handler serves one stream of a peer that its audience has admitted.
type handler func(context.Context, network.Stream, streams.Caller) error

// asTask runs a handler under a deadline, as a task that Run waits for.
func (s *Service) asTask(ctx context.Context, serve handler) func(network.Stream, streams.Caller) {
	return func(stream network.Stream, from streams.Caller) {
		s.tasks.Go(func() {
			if err := streams.WithDeadline(ctx, stream, resultTimeout, func() error { return serve(ctx, stream, from) }); err != nil {
				s.hospital.Logger.Debug("serve", "protocol", stream.Protocol(), "error", err)
			}
		})
	}
}

// participants returns the audience of a request that names a study. takesPart runs in the main loop.
func (s *Service) participants(ctx context.Context, takesPart func(protocol.Hash, protocol.Party) bool) streams.Audience {
	return streams.ParticipantsOfRequest(s.hospital, func(id protocol.Hash, party protocol.Party) bool {
		var admitted bool
		err := s.inspect(ctx, func() error { admitted = takesPart(id, party); return nil })
		return err == nil && admitted
	})
}

// getsResult reports whether a member may read the result of a study, of any epoch.
func (s *Service) getsResult(id protocol.Hash, party protocol.Party) bool {
	return s.findReadable(id, party) != nil
}

// hasApproved reports whether a member has approved a study of this epoch, and has not withdrawn.
func (s *Service) hasApproved(id protocol.Hash, party protocol.Party) bool {
	study := s.book.Study(id)
	return study != nil && study.Approved().Has(party)
}

// exchangeLoop starts the periodic exchanges. A change of this hospital's description goes to all peers.
func (s *Service) exchangeLoop(ctx context.Context) {
	others := protocol.NewSet(s.hospital.Others()...)
	tick := time.NewTicker(exchangeInterval)
	defer tick.Stop()

	for {
		connected := protocol.NewSet(s.hospital.Connected()...)
		s.presence.Lock()
		due := s.presence.duePeers(others, connected, time.Now())
		s.presence.Unlock()
		if s.refreshAbout() {
			due = connected
		}
		for _, party := range due.Parties() {
			s.startExchange(party)
		}

		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// forward starts an exchange with every connected hospital that the sender of new notices does not reach.
func (s *Service) forward(from protocol.Party) {
	s.presence.Lock()
	reached := protocol.NewSet(s.presence.hellos[from].Connected...)
	s.presence.Unlock()

	for _, party := range s.hospital.Connected() {
		if party != from && !reached.Has(party) {
			s.startExchange(party)
		}
	}
}

// exchange runs an exchange with a hospital. Failures are normal, and the next interval repeats it.
func (s *Service) exchange(ctx context.Context, party protocol.Party) {
	err := s.exchangeOnce(ctx, party)
	s.presence.setSynced(party, err == nil)
	if err != nil && ctx.Err() == nil {
		s.hospital.Logger.Debug("compare notices", "hospital", s.hospital.Name(party), "error", err)
	}
}

// exchangeOnce is the initiator's side of an exchange: it pulls first, and then pushes.
func (s *Service) exchangeOnce(ctx context.Context, party protocol.Party) error {
	return streams.Call(ctx, s.hospital, party, noticesProtocol, exchangeTimeout, func(stream network.Stream) error {
		same, err := s.exchangeHellos(ctx, stream, party)
		if err != nil || same {
			return err
		}

		if err := s.sendIDs(ctx, stream); err != nil {
			return err
		}
		if err := s.receiveNotices(ctx, stream, party); err != nil {
			return err
		}
		return s.sendMissing(ctx, stream, party)
	})
}

// serveExchange is the responder's side: it pushes first, and then pulls.
func (s *Service) serveExchange(ctx context.Context, stream network.Stream, from streams.Caller) error {
	party := from.Party
	same, err := s.exchangeHellos(ctx, stream, party)
	if errors.Is(err, errOtherRoster) { // a reset could keep this hospital's hello from the peer, which warns its operator too
		return nil
	}
	if err != nil || same {
		return err
	}

	if err := s.sendMissing(ctx, stream, party); err != nil {
		return err
	}
	if err := s.sendIDs(ctx, stream); err != nil {
		return err
	}
	return s.receiveNotices(ctx, stream, party)
}

func (s *Service) writeFrame(w io.Writer, data []byte) error {
	s.hospital.Traffic.StreamOut.Add(int64(4 + len(data)))
	return frame.Write(w, data)
}

// exchangeHellos sends this hospital's hello and stores the peer's. same reports that their digests are equal.
func (s *Service) exchangeHellos(ctx context.Context, stream io.ReadWriter, party protocol.Party) (same bool, err error) {
	var digest protocol.Hash
	if err := s.inspect(ctx, func() error { digest = s.book.Digest(); return nil }); err != nil {
		return false, err
	}
	if err := s.sendHello(stream, digest); err != nil {
		return false, err
	}

	theirs, err := s.receiveHello(stream, party)
	if err != nil {
		return false, err
	}
	s.wake()
	return theirs.Digest == digest, nil
}

func (s *Service) sendHello(stream io.Writer, digest protocol.Hash) error {
	mine := hello{
		Version:   node.Version,
		Computes:  s.computes,
		Connected: s.hospital.Connected(),
		Digest:    digest,
		Roster:    s.settledRoster,
		About:     *s.about.Load(),
		Failing:   *s.failing.Load(),
	}

	data, err := json.Marshal(mine)
	if len(data) > maxHello { // the peer would refuse the whole hello, and the description is optional
		mine.About = Hospital{}
		data, err = json.Marshal(mine)
	}
	if err != nil {
		return err
	}
	return s.writeFrame(stream, data)
}

var errOtherRoster = errors.New("the peer has another roster")

// receiveHello reads a peer's hello and stores it, unless it returns errOtherRoster or another error.
func (s *Service) receiveHello(stream io.Reader, party protocol.Party) (theirs hello, err error) {
	data, err := frame.Read(stream, maxHello)
	if err == nil {
		err = json.Unmarshal(data, &theirs)
	}
	if err != nil {
		return hello{}, err
	}

	if theirs.Roster != s.settledRoster {
		s.warnOtherRoster(party)
		return hello{}, errOtherRoster
	}
	for _, p := range theirs.Connected {
		if p < 1 || p > protocol.MaxParties {
			return hello{}, fmt.Errorf("the peer reports a connection to hospital %d, and numbers are from 1 to %d", p, protocol.MaxParties)
		}
	}

	theirs.at = time.Now()
	s.presence.Lock()
	defer s.presence.Unlock()
	s.presence.otherRosterSince[party] = time.Time{}
	s.presence.hellos[party] = theirs
	return theirs, nil
}

// warnOtherRoster warns the operator once a hospital's roster has differed for longer than a change of members normally takes.
func (s *Service) warnOtherRoster(party protocol.Party) {
	s.presence.Lock()
	since := s.presence.otherRosterSince[party]
	if since.IsZero() {
		s.presence.otherRosterSince[party] = time.Now()
	}
	s.presence.Unlock()
	if !since.IsZero() && time.Since(since) > 2*exchangeInterval {
		s.hospital.Trouble(party, "has another roster: there, or here, people have still to confirm a change of the members")
	}
}

func (s *Service) sendIDs(ctx context.Context, stream io.Writer) error {
	var ids []byte
	if err := s.inspect(ctx, func() error { ids = s.book.IDs(); return nil }); err != nil {
		return err
	}
	return s.writeFrame(stream, ids)
}

// sendMissing reads the IDs of the peer's notices, and sends those that it lacks and may read.
func (s *Service) sendMissing(ctx context.Context, stream io.ReadWriter, party protocol.Party) error {
	ids, err := frame.Read(stream, maxIDs)
	if err != nil {
		return err
	}

	var missing []*proposal.Notice
	if err := s.inspect(ctx, func() (err error) {
		missing, err = s.book.Lacked(ids)
		missing = s.readable(party, missing)
		return err
	}); err != nil {
		return err
	}
	return s.sendNotices(stream, missing)
}

// sendNotices sends each notice in a frame, and an empty frame to end the list.
func (s *Service) sendNotices(stream io.Writer, notices []*proposal.Notice) error {
	for _, n := range notices {
		if err := s.writeFrame(stream, n.Encode()); err != nil {
			return err
		}
	}
	return s.writeFrame(stream, nil)
}

func (s *Service) receiveNotices(ctx context.Context, stream io.Reader, party protocol.Party) error {
	notices, err := s.readNotices(stream, party)
	if err != nil || len(notices) == 0 {
		return err
	}
	return s.call(ctx, func() error { return s.receive(party, notices) })
}

// readNotices reads notices up to an empty frame.
func (s *Service) readNotices(stream io.Reader, party protocol.Party) (notices []*proposal.Notice, err error) {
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
			s.hospital.Refused(party, err.Error())
			return nil, err
		}
		notices = append(notices, &n)
	}
}
