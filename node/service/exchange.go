package service

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"

	"consilium/node"
	"consilium/node/frame"
	"consilium/node/proposal"
	"consilium/node/study"
	"consilium/protocol"
)

// Two hospitals compare their notices, and each sends what the other lacks. They do so when they connect, when one has news,
// and every now and then.
const (
	noticesProtocol = "/consilium/notices/1"
	exchangeTimeout = 30 * time.Second
	exchangeEvery   = 10 * time.Second
	maxHello        = 4 << 10
	maxIDs          = 32 << 20
	maxSent         = 256 << 20 // bytes of notices in one direction
)

// hello is the first message of both hospitals.
type hello struct {
	Version   string             `json:"version"`
	Computes  map[study.Kind]int `json:"computes,omitempty"` // the number of its computation, by kind of study
	Connected []protocol.Party   `json:"connected"`          // to the hospital that says hello
	Digest    protocol.Hash      `json:"digest"`             // of its notices
	Roster    protocol.Hash      `json:"roster"`             // under which they are: hospitals change it one after the other
	About     Hospital           `json:"about,omitzero"`     // the hospital, for people

	at time.Time
}

// presence is which hospitals are connected, here and elsewhere.
type presence struct {
	sync.Mutex
	hellos []hello // by party
	busy   [protocol.MaxParties + 1]bool
	again  [protocol.MaxParties + 1]bool      // there is news since it began
	other  [protocol.MaxParties + 1]time.Time // since when it has another roster
}

// here returns the hospitals that this one is connected with, and those that they are connected with.
func (s *Service) here() protocol.Set {
	set := protocol.NewSet(s.hospital.Self)
	s.presence.Lock()
	defer s.presence.Unlock()
	for _, party := range s.hospital.Connected() {
		h := s.presence.hellos[party]
		if h.at.IsZero() {
			continue // its version is not known yet
		}
		set.Add(party)
		if time.Since(h.at) < 3*s.exchangeEvery() {
			set = set.Or(protocol.NewSet(h.Connected...))
		}
	}
	return set.And(protocol.AllOf(s.hospital.Parties()))
}

// exchangeEvery returns the time between exchanges. It grows with the federation, so that a hospital is not busy with them.
func (s *Service) exchangeEvery() time.Duration {
	return max(exchangeEvery, time.Duration(s.hospital.Parties())*exchangeEvery/20)
}

// open serves the other hospitals, and compares notices with each that connects, until ctx ends.
func (s *Service) open(ctx context.Context) (close func(), err error) {
	h := s.hospital
	s.compare = func(party protocol.Party) { s.tasks.Go(func() { s.exchange(ctx, party) }) }
	serve := func(serve func(context.Context, network.Stream, protocol.Party) error) network.StreamHandler {
		return func(stream network.Stream) {
			s.tasks.Go(func() {
				if err := within(ctx, stream, resultTimeout,
					func() error { return serve(ctx, stream, h.PartyOf(stream.Conn().RemotePeer())) }); err != nil {
					h.Logger.Debug("serve", "protocol", stream.Protocol(), "error", err)
				}
			})
		}
	}
	h.Host.SetStreamHandler(noticesProtocol, serve(s.serveExchange))
	h.Host.SetStreamHandler(resultProtocol, serve(s.serveResult))
	h.Host.SetStreamHandlerMatch(headsHere, func(id libp2p.ID) bool { return id == headProtocol || id == headsHere }, serve(s.serveHead))
	h.Host.SetStreamHandler(historyProtocol, serve(s.serveHistory))
	h.Host.SetStreamHandler(documentProtocol, serve(s.serveDocument))
	h.Host.SetStreamHandler(blobProtocol, serve(s.serveBlob))
	h.Host.SetStreamHandler(setsProtocol, serve(s.serveSets))
	unwatch := h.OnConnect(func(party protocol.Party) {
		s.compare(party)
		if len(s.history) > 0 {
			s.tasks.Go(func() { s.catchUp(ctx, party) })
		}
	})
	close = func() {
		for _, each := range []libp2p.ID{noticesProtocol, resultProtocol, headsHere, historyProtocol, documentProtocol, setsProtocol,
			blobProtocol} {
			h.Host.RemoveStreamHandler(each)
		}
		unwatch()
	}
	if err := h.Listen(); err != nil {
		close()
		return nil, err
	}
	s.tasks.Go(func() { s.keepExchanging(ctx) })
	return close, nil
}

func (s *Service) keepExchanging(ctx context.Context) {
	tick := time.NewTicker(s.exchangeEvery())
	defer tick.Stop()
	for {
		for _, party := range s.hospital.Connected() {
			s.compare(party)
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// notify compares notices with all hospitals that lack the news. Those connected with the one that brought it get it there.
func (s *Service) notify(from protocol.Party) {
	var reached protocol.Set
	if from != 0 {
		s.presence.Lock()
		reached = protocol.NewSet(append([]protocol.Party{from}, s.presence.hellos[from].Connected...)...)
		s.presence.Unlock()
	}
	for _, party := range s.hospital.Connected() {
		if !reached.Has(party) {
			s.compare(party)
		}
	}
}

// exchange compares notices with a hospital. One exchange runs at a time, and another follows if there was news meanwhile.
// Failures are normal, and the next exchange repairs them.
func (s *Service) exchange(ctx context.Context, party protocol.Party) {
	p := &s.presence
	p.Lock()
	p.again[party] = p.busy[party]
	begin := !p.busy[party]
	p.busy[party] = true
	p.Unlock()
	for begin {
		if err := s.exchangeOnce(ctx, party); err != nil && ctx.Err() == nil {
			s.hospital.Logger.Debug("compare notices", "hospital", s.hospital.Name(party), "error", err)
		}
		p.Lock()
		begin = p.again[party] && ctx.Err() == nil
		p.again[party], p.busy[party] = false, begin
		p.Unlock()
	}
}

func (s *Service) exchangeOnce(ctx context.Context, party protocol.Party) error {
	return s.talk(ctx, party, noticesProtocol, exchangeTimeout, func(stream network.Stream) error {
		same, err := s.exchangeHellos(ctx, stream, party)
		if err != nil || same {
			return err
		}
		if err := s.sendIDs(ctx, stream); err != nil {
			return err
		}
		if err := s.takeNotices(ctx, stream, party); err != nil {
			return err
		}
		return s.sendLacked(ctx, stream, party)
	})
}

func (s *Service) serveExchange(ctx context.Context, stream network.Stream, party protocol.Party) error {
	same, err := s.exchangeHellos(ctx, stream, party)
	if err != nil || same {
		return err
	}
	if err := s.sendLacked(ctx, stream, party); err != nil {
		return err
	}
	if err := s.sendIDs(ctx, stream); err != nil {
		return err
	}
	return s.takeNotices(ctx, stream, party)
}

// talk opens a stream to a hospital for a conversation, which ends within a time limit.
func (s *Service) talk(ctx context.Context, party protocol.Party, with libp2p.ID, limit time.Duration,
	talk func(network.Stream) error) error {
	opening, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	stream, err := s.hospital.NewStream(opening, party, with)
	if err != nil {
		return err
	}
	return within(ctx, stream, limit, func() error { return talk(stream) })
}

// fetch asks a hospital for content, which take reads to its end.
func (s *Service) fetch(ctx context.Context, party protocol.Party, with libp2p.ID, limit time.Duration, wanted []byte,
	take func(io.Reader) error) error {
	return s.talk(ctx, party, with, limit, func(stream network.Stream) error {
		if _, err := stream.Write(wanted); err != nil {
			return err
		}
		if err := stream.CloseWrite(); err != nil {
			return err
		}
		return take(stream)
	})
}

// within gives a conversation a time limit, and ends the stream in every case.
func within(ctx context.Context, stream network.Stream, limit time.Duration, talk func() error) error {
	_ = stream.SetDeadline(time.Now().Add(limit))
	defer context.AfterFunc(ctx, func() { _ = stream.Reset() })()
	if err := talk(); err != nil {
		_ = stream.Reset()
		return err
	}
	_ = stream.Close() // both have what they want; it fails where the other closed first
	return nil
}

func (s *Service) write(w io.Writer, data []byte) error {
	s.hospital.Traffic.StreamOut.Add(int64(4 + len(data)))
	return frame.Write(w, data)
}

// exchangeHellos reports whether both hold the same notices.
func (s *Service) exchangeHellos(ctx context.Context, stream io.ReadWriter, party protocol.Party) (same bool, err error) {
	if party == 0 {
		return false, errors.New("not in the roster")
	}
	mine := hello{
		Version:   node.Version,
		Computes:  s.computes,
		Connected: s.hospital.Connected(),
		Roster:    s.hospital.Roster.Settled().Hash(),
		About:     hospitalOf(s.hospital.Home),
	}
	if err := s.ask(ctx, func() error { mine.Digest = s.book.Digest(); return nil }); err != nil {
		return false, err
	}
	data, err := json.Marshal(mine)
	if len(data) > maxHello { // what people read can wait; the others would refuse all of it
		mine.About = Hospital{}
		data, err = json.Marshal(mine)
	}
	if err != nil {
		return false, err
	}
	if err := s.write(stream, data); err != nil {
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
		s.noteRoster(party)
		return true, nil
	}
	s.presence.Lock()
	s.presence.other[party] = time.Time{}
	s.presence.Unlock()
	for _, p := range theirs.Connected {
		if p < 1 || p > protocol.MaxParties {
			return false, fmt.Errorf("it is connected with hospital %d", p)
		}
	}
	theirs.at = time.Now()
	s.presence.Lock()
	s.presence.hellos[party] = theirs
	s.presence.Unlock()
	s.wake()
	return theirs.Digest == mine.Digest, nil
}

// noteRoster warns people here when a hospital has another roster for longer than a change of members takes.
func (s *Service) noteRoster(party protocol.Party) {
	s.presence.Lock()
	since := s.presence.other[party]
	if since.IsZero() {
		s.presence.other[party] = time.Now()
	}
	s.presence.Unlock()
	if !since.IsZero() && time.Since(since) > 2*s.exchangeEvery() {
		s.hospital.Trouble(party, "has another roster: there, or here, people have still to confirm a change of the members")
	}
}

func (s *Service) sendIDs(ctx context.Context, stream io.Writer) error {
	var ids []byte
	if err := s.ask(ctx, func() error { ids = s.book.IDs(); return nil }); err != nil {
		return err
	}
	return s.write(stream, ids)
}

// sendLacked reads what the other holds, and sends the rest and an empty frame.
func (s *Service) sendLacked(ctx context.Context, stream io.ReadWriter, party protocol.Party) error {
	ids, err := frame.Read(stream, maxIDs)
	if err != nil {
		return err
	}
	var lacked []*proposal.Notice
	if err := s.ask(ctx, func() (err error) {
		lacked, err = s.book.Lacked(ids)
		lacked = s.readable(party, lacked)
		return err
	}); err != nil {
		return err
	}
	return s.sendNotices(stream, lacked)
}

// sendNotices sends notices and an empty frame.
func (s *Service) sendNotices(stream io.Writer, notices []*proposal.Notice) error {
	for _, n := range notices {
		if err := s.write(stream, n.Encode()); err != nil {
			return err
		}
	}
	return s.write(stream, nil)
}

func (s *Service) takeNotices(ctx context.Context, stream io.Reader, party protocol.Party) error {
	notices, err := s.readNotices(stream, party)
	if err != nil || len(notices) == 0 {
		return err
	}
	return s.ask(ctx, func() error { return s.receive(party, notices) })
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
			return nil, fmt.Errorf("more than %d bytes of notices", maxSent)
		}
		n, err := proposal.Decode(data)
		if err != nil {
			s.hospital.Refused(party, err.Error())
			return nil, err
		}
		notices = append(notices, &n)
	}
}
