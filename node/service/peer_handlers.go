package service

import (
	"context"

	"github.com/libp2p/go-libp2p/core/network"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"

	"consilium/node/results/stopped"
	"consilium/node/streams"
	"consilium/node/tables/binding"
	"consilium/protocol"
)

// open registers the stream handlers, lets the hospital listen, and starts the exchanges, which run until ctx ends. The returned
// function removes the handlers.
func (s *Service) open(ctx context.Context) (close func(), err error) {
	h := s.hospital
	s.peers.startDelivery = func(party protocol.Party) { s.tasks.Go(func() { s.peers.deliver(ctx, party) }) }
	s.peers.refreshAbout()

	var served []libp2p.ID
	handle := func(id libp2p.ID, to streams.Audience, serve handler, aliases ...libp2p.ID) {
		streams.Handle(h.Host, id, to, s.asTask(ctx, serve), aliases...)
		served = append(served, id)
	}

	members := streams.Members(h)
	handle(noticesProtocol, members, s.peers.serveExchange)
	handle(pushProtocol, members, s.peers.servePush)
	handle(historyProtocol, members, s.serveHistory)
	handle(documentProtocol, members, s.attachments.ServeDocument)
	handle(setsProtocol, members, s.serveSets)
	handle(headOffer, members, s.serveHead, headProtocol)
	handle(resultProtocol, s.participants(ctx, s.getsResult), s.serveResult)
	handle(saltProtocol, s.participants(ctx, s.getsResult), s.serveSalt)
	handle(stopped.ClaimProtocol, s.participants(ctx, s.stopped.tookPart), s.stopped.handler((*stopped.Training).ServeClaim))
	handle(stopped.StateProtocol, s.participants(ctx, s.getsResult), s.stopped.handler((*stopped.Training).ServeState))
	handle(blobProtocol, s.participants(ctx, s.hasApproved), s.attachments.ServeBlob)
	handle(binding.Protocol, s.participants(ctx, s.knowsStudy), s.serveBinding)

	unwatch := h.OnConnect(func(party protocol.Party) {
		s.peers.startExchange(party)
		s.tasks.Go(func() { s.post(ctx, func() { s.stopped.reconnect(party) }) })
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
	s.tasks.Go(func() { s.peers.exchangeLoop(ctx) })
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
