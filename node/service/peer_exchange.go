package service

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"

	"consilium/node"
	"consilium/node/frame"
	"consilium/node/internal/streams"
	"consilium/node/proposal"
	"consilium/node/study"
	"consilium/protocol"
)

// Notices spread by anti-entropy: two hospitals compare digests of their books and, if these differ, send each other what is
// missing. They do so when they connect, when one has a new notice, and periodically.
const (
	noticesProtocol     = "/consilium/notices/1"
	exchangeTimeout     = 30 * time.Second
	minExchangeInterval = 10 * time.Second
	lossNoticedWithin   = 10 * time.Second // by every member, after a node has died
	maxHello            = 4 << 10
	maxIDs              = 32 << 20
	maxSent             = 256 << 20 // bytes of notices in one direction
)

// hello opens an exchange in both directions.
type hello struct {
	Version   string             `json:"version"`
	Computes  map[study.Kind]int `json:"computes,omitempty"` // the computation's version number, by kind of study
	Connected []protocol.Party   `json:"connected"`          // the sender's connected peers
	Digest    protocol.Hash      `json:"digest"`             // of the sender's notices
	Roster    protocol.Hash      `json:"roster"`             // the sender's roster; members adopt a new one at different times
	About     Hospital           `json:"about,omitzero"`     // the sender's description of itself

	at time.Time // when it was received
}

// presence holds what the exchanges have shown about each other hospital, by party.
type presence struct {
	sync.Mutex
	hellos           []hello                            // the latest
	busy             [protocol.MaxParties + 1]bool      // an exchange is running
	again            [protocol.MaxParties + 1]bool      // another must follow it
	otherRosterSince [protocol.MaxParties + 1]time.Time // zero while the rosters agree
	connected        protocol.Set                       // at the last call of reachable
	lostAt           [protocol.MaxParties + 1]time.Time // when this hospital last lost its connection
}

// reachable returns this hospital, its connected peers that have said hello, and the peers that those have recently reported.
func (s *Service) reachable() protocol.Set {
	s.presence.Lock()
	defer s.presence.Unlock()
	// Hellos are renewed at every interval, so one that is three intervals old has missed its renewal twice.
	return s.presence.reachable(s.hospital.Self, protocol.NewSet(s.hospital.Connected()...), 3*s.exchangeInterval(), time.Now()).
		And(protocol.AllOf(s.hospital.Parties()))
}

// reachable implements Service.reachable. Hellos older than maxAge report nobody. The caller holds the lock.
func (p *presence) reachable(self protocol.Party, connected protocol.Set, maxAge time.Duration, now time.Time) protocol.Set {
	for _, party := range p.connected.Minus(connected).Parties() {
		p.lostAt[party] = now
	}
	p.connected = connected

	set := protocol.NewSet(self)
	for _, party := range connected.Parties() {
		if !p.hellos[party].at.IsZero() { // otherwise its version is not known yet
			set.Add(party)
		}
	}

	for _, party := range connected.Parties() {
		h := &p.hellos[party]
		if now.Sub(h.at) >= maxAge {
			continue
		}

		// A hospital that has just died is still in the others' hellos. Only a report from after they must have noticed shows that
		// merely the link to it is down.
		for _, reported := range h.Connected {
			if !set.Has(reported) && h.at.After(p.lostAt[reported].Add(lossNoticedWithin)) {
				set.Add(reported)
			}
		}
	}
	return set
}

// exchangeInterval returns the period of the anti-entropy. It grows with the federation, which keeps the load on each hospital
// constant.
func (s *Service) exchangeInterval() time.Duration {
	// Up to 20 hospitals it is the minimum. Beyond that a hospital starts about two exchanges a second.
	return max(minExchangeInterval, time.Duration(s.hospital.Parties())*minExchangeInterval/20)
}

// open registers the stream handlers, lets the hospital listen, and starts the exchanges, which run until ctx ends. The returned
// function removes the handlers.
func (s *Service) open(ctx context.Context) (close func(), err error) {
	h := s.hospital
	s.startExchange = func(party protocol.Party) { s.tasks.Go(func() { s.exchange(ctx, party) }) }

	var served []libp2p.ID
	handle := func(id libp2p.ID, to streams.Audience, serve handler, aliases ...libp2p.ID) {
		streams.Handle(h.Host, id, to, s.asTask(ctx, serve), aliases...)
		served = append(served, id)
	}

	members := streams.Members(h)
	handle(noticesProtocol, members, s.serveExchange)
	handle(historyProtocol, members, s.serveHistory)
	handle(documentProtocol, members, s.serveDocument)
	handle(setsProtocol, members, s.serveSets)
	handle(headOffer, members, s.serveHead, headProtocol)
	handle(resultProtocol, s.participants(ctx, s.getsResult), s.serveResult)
	handle(saltProtocol, s.participants(ctx, s.getsResult), s.serveSalt)
	handle(blobProtocol, s.participants(ctx, s.hasApproved), s.serveBlob)
	handle(bindingProtocol, s.participants(ctx, s.knowsStudy), s.serveBinding)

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
			if err := withDeadline(ctx, stream, resultTimeout, func() error { return serve(ctx, stream, from) }); err != nil {
				s.hospital.Logger.Debug("serve", "protocol", stream.Protocol(), "error", err)
			}
		})
	}
}

// participants returns the audience of a request that names a study. takesPart runs in the main loop.
func (s *Service) participants(ctx context.Context, takesPart func(protocol.Hash, protocol.Party) bool) streams.Audience {
	return streams.ParticipantsOfRequest(s.hospital, func(id protocol.Hash, party protocol.Party) bool {
		var admitted bool
		err := s.call(ctx, func() error { admitted = takesPart(id, party); return nil })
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

func (s *Service) exchangeLoop(ctx context.Context) {
	tick := time.NewTicker(s.exchangeInterval())
	defer tick.Stop()
	for {
		for _, party := range s.hospital.Connected() {
			s.startExchange(party)
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// notify starts an exchange with every connected hospital that may lack a new notice. It skips the hospital that brought the
// notice, if any, and that hospital's peers, which get it from there.
func (s *Service) notify(from protocol.Party) {
	var reached protocol.Set
	if from != 0 {
		s.presence.Lock()
		reached = protocol.NewSet(append([]protocol.Party{from}, s.presence.hellos[from].Connected...)...)
		s.presence.Unlock()
	}
	for _, party := range s.hospital.Connected() {
		if !reached.Has(party) {
			s.startExchange(party)
		}
	}
}

// exchange runs an exchange with a hospital. If one is already running, it only makes that one repeat, so concurrent calls
// coalesce. Failures are normal, and the next exchange repairs them.
func (s *Service) exchange(ctx context.Context, party protocol.Party) {
	p := &s.presence
	p.Lock()
	p.again[party] = p.busy[party] // a caller that finds an exchange running asks it to repeat
	run := !p.busy[party]
	p.busy[party] = true
	p.Unlock()

	for run {
		if err := s.exchangeOnce(ctx, party); err != nil && ctx.Err() == nil {
			s.hospital.Logger.Debug("compare notices", "hospital", s.hospital.Name(party), "error", err)
		}
		p.Lock()
		run = p.again[party] && ctx.Err() == nil
		p.again[party] = false
		p.busy[party] = run
		p.Unlock()
	}
}

// exchangeOnce is the initiator's side of an exchange: it pulls first, and then pushes.
func (s *Service) exchangeOnce(ctx context.Context, party protocol.Party) error {
	return s.withStream(ctx, party, noticesProtocol, exchangeTimeout, func(stream network.Stream) error {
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

// withStream opens a stream to a hospital and runs f on it. The time limit applies to the opening and to f separately.
func (s *Service) withStream(ctx context.Context, party protocol.Party, id libp2p.ID, limit time.Duration,
	f func(network.Stream) error) error {
	opening, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	stream, err := s.hospital.NewStream(opening, party, id)
	if err != nil {
		return err
	}
	return withDeadline(ctx, stream, limit, func() error { return f(stream) })
}

// fetch sends a request to a hospital, and lets consume read the response.
func (s *Service) fetch(ctx context.Context, party protocol.Party, id libp2p.ID, limit time.Duration, request []byte,
	consume func(io.Reader) error) error {
	return s.withStream(ctx, party, id, limit, func(stream network.Stream) error {
		if _, err := stream.Write(request); err != nil {
			return err
		}
		if err := stream.CloseWrite(); err != nil {
			return err
		}
		return consume(stream)
	})
}

// withDeadline runs f under a deadline for the stream, which it resets on failure or cancellation and closes otherwise.
func withDeadline(ctx context.Context, stream network.Stream, limit time.Duration, f func() error) error {
	_ = stream.SetDeadline(time.Now().Add(limit))
	defer context.AfterFunc(ctx, func() { _ = stream.Reset() })()
	if err := f(); err != nil {
		_ = stream.Reset()
		return err
	}
	_ = stream.Close() // may fail if the peer has closed first, which is harmless
	return nil
}

func (s *Service) writeFrame(w io.Writer, data []byte) error {
	s.hospital.Traffic.StreamOut.Add(int64(4 + len(data)))
	return frame.Write(w, data)
}

// exchangeHellos sends this hospital's hello and stores the peer's. same reports that there is nothing to exchange, because the
// digests are equal or the rosters differ.
func (s *Service) exchangeHellos(ctx context.Context, stream io.ReadWriter, party protocol.Party) (same bool, err error) {
	mine := hello{
		Version:   node.Version,
		Computes:  s.computes,
		Connected: s.hospital.Connected(),
		Roster:    s.hospital.Roster.Settled().Hash(),
		About:     hospitalOf(s.hospital.Home),
	}
	if err := s.call(ctx, func() error { mine.Digest = s.book.Digest(); return nil }); err != nil {
		return false, err
	}

	data, err := json.Marshal(mine)
	if len(data) > maxHello { // the peer would refuse the whole hello, and the description is optional
		mine.About = Hospital{}
		data, err = json.Marshal(mine)
	}
	if err != nil {
		return false, err
	}
	if err := s.writeFrame(stream, data); err != nil {
		return false, err
	}

	var theirs hello
	if data, err = frame.Read(stream, maxHello); err == nil {
		err = json.Unmarshal(data, &theirs)
	}
	if err != nil {
		return false, err
	}

	if theirs.Roster != mine.Roster {
		s.warnOtherRoster(party)
		return true, nil
	}
	s.presence.Lock()
	s.presence.otherRosterSince[party] = time.Time{}
	s.presence.Unlock()

	for _, p := range theirs.Connected {
		if p < 1 || p > protocol.MaxParties {
			return false, fmt.Errorf("the peer reports a connection to hospital %d, and numbers are from 1 to %d", p, protocol.MaxParties)
		}
	}

	theirs.at = time.Now()
	s.presence.Lock()
	s.presence.hellos[party] = theirs
	s.presence.Unlock()
	s.wake()
	return theirs.Digest == mine.Digest, nil
}

// warnOtherRoster warns the operator once a hospital's roster has differed for longer than a change of members normally takes.
func (s *Service) warnOtherRoster(party protocol.Party) {
	s.presence.Lock()
	since := s.presence.otherRosterSince[party]
	if since.IsZero() {
		s.presence.otherRosterSince[party] = time.Now()
	}
	s.presence.Unlock()
	if !since.IsZero() && time.Since(since) > 2*s.exchangeInterval() {
		s.hospital.Trouble(party, "has another roster: there, or here, people have still to confirm a change of the members")
	}
}

func (s *Service) sendIDs(ctx context.Context, stream io.Writer) error {
	var ids []byte
	if err := s.call(ctx, func() error { ids = s.book.IDs(); return nil }); err != nil {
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
	if err := s.call(ctx, func() (err error) {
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
