package protocoltest

import (
	"cmp"
	"slices"

	"consilium/protocol"
)

// connected reports whether two hospitals can reach each other.
func (s *sim) connected(a, b *hospital) bool {
	return a.alive && b.alive && !a.isolated && !b.isolated && !a.offline && !b.offline && !s.partitioned(a, b)
}

// delay returns the delay of one message between two hospitals.
func (s *sim) delay(a, b *hospital) int64 {
	low, high := int64(minDelay), int64(maxDelay)
	if links := s.opt.Links; links != nil {
		low, _ = links.between(a, b)
		high = low + 1
	}

	d := s.random.between(low, high)
	if a.activeFaults[Slow] || b.activeFaults[Slow] {
		d *= slowdown
	}
	return d
}

// transmit counts size bytes and queues them on a hospital's uplink. It returns the milliseconds until they have left.
func (s *sim) transmit(from, to *hospital, size int) int64 {
	s.res.Sent[from.party-1] += int64(size)
	if s.opt.Timing != nil {
		return s.transmitTimed(from, to, size)
	}
	if s.opt.Links == nil {
		return 0
	}
	// uplink is in microseconds, and size bytes take 8·10⁶·size/Bits of them.
	from.uplink = max(from.uplink, 1000*s.now) + 8e6*int64(size)/s.opt.Links.Bits
	return from.uplink/1000 - s.now
}

// download is transmit for a part, or for chunks of one. Only these extend the deadlines for content.
func (s *sim) download(from, to *hospital, size int) int64 {
	wait := s.transmit(from, to, size)
	to.downloadingUntil = max(to.downloadingUntil, s.now+wait)
	return wait
}

// adversarialDelay returns the extra delay that an adaptive adversary gives a message. It targets the message that would complete a
// quorum at its recipient, and proposals on their way to the deceived half.
func (s *sim) adversarialDelay(to *hospital, m protocol.Message) int64 {
	r := to.session.Round()
	if !s.opt.Adaptive || s.now > adversaryEnd || r == nil {
		return 0
	}

	_, proposal := protocol.ProposedSet(m)
	status := r.Status()
	if status.Needed <= 1 && slices.Contains(status.Waiting, m.From) || proposal && s.adversary.deceived.Has(to.party) {
		s.faulty.Add(m.From) // the sender may now legitimately miss the sum
		return s.random.between(0, cmp.Or(s.opt.Spite, maxAdversarialDelay))
	}
	return 0
}

// An adaptive adversary delays messages by up to maxAdversarialDelay milliseconds, until the time adversaryEnd. That stays below
// the deadline for commitments, 1000 ms, after which a late hospital is not in the round.
const (
	maxAdversarialDelay = 450
	adversaryEnd        = 60_000
)

// lost draws whether a message between two hospitals is lost.
func (s *sim) lost(a, b *hospital) bool {
	p := s.opt.RandomFaults / 5
	if links := s.opt.Links; links != nil {
		_, loss := links.between(a, b)
		p = max(p, loss)
	}
	if a.activeFaults[Lossy] || b.activeFaults[Lossy] {
		p = lossyShare
	}
	return s.random.chance(p)
}

// broadcast sends a message of h to all its recipients, each copy with its own delay.
func (s *sim) broadcast(h *hospital, m protocol.Message) {
	only := m.For()
	isHonest := !s.byzantine().Has(h.party)
	alike := protocol.Event(protocol.Received{Message: m.Outlined(s.opt.Thresholds)}) // allocated once for all recipients

	for _, to := range s.hospitals[1:] {
		if to == h || only != 0 && only != to.party {
			continue
		}

		copies := 1
		if h.activeFaults[Duplicate] {
			copies = int(s.random.between(2, 4))
		}
		for range copies {
			if isHonest {
				s.send(h, to, alike)
				continue
			}
			for _, sent := range s.tamper(h, to, m) {
				s.send(h, to, protocol.Received{Message: sent.Outlined(s.opt.Thresholds)})
			}
		}
	}
}

// send schedules the delivery of a [protocol.Received], subject to loss, corruption and delay.
func (s *sim) send(from, to *hospital, received protocol.Event) {
	if !s.connected(from, to) || s.lost(from, to) {
		return
	}

	m := received.(protocol.Received).Message
	if from.activeFaults[Corrupt] && s.random.chance(corruptShare) {
		encoded := m.Encode()
		encoded[s.random.IntN(len(encoded))] ^= byte(1 << s.random.IntN(8))
		damaged, err := protocol.DecodeMessage(encoded)
		if err != nil {
			return // refused before it reaches the round
		}
		m = damaged
		received = protocol.Received{Message: m}
	}

	late, inTransit := s.lateness(to, m)
	if inTransit {
		return
	}

	// The end of the signature identifies the message in the trace; the start of a fake signature is mostly padding.
	id := [32]byte(m.Signature[protocol.SignatureSize-32:])
	s.after(max(s.transmit(from, to, m.Size())+s.delay(from, to)+s.adversarialDelay(to, m), late), "message", to.party, id,
		func() error {
			if from.offline || to.offline { // the connection has closed with the message under way
				return nil
			}
			return to.deliver(received)
		})
}

// unreachableFrom returns the hospitals that a hospital cannot reach now.
func (s *sim) unreachableFrom(h *hospital) (set protocol.Set) {
	for _, other := range s.hospitals[1:] {
		if other != h && !s.connected(h, other) {
			set.Add(other.party)
		}
	}
	return set
}

// antiEntropy runs one pass for h, which queries a random hospital and those that Round.Owing names.
func (s *sim) antiEntropy(h *hospital) {
	s.query(h, s.hospitals[1+s.random.IntN(len(s.hospitals)-1)])
	if r := h.session.Round(); r != nil {
		for _, p := range r.Owing().Parties() {
			s.query(h, s.hospitals[p])
		}
	}
}

// query sends the anti-entropy query of h to another hospital, which replies with the messages that h lacks.
func (s *sim) query(h, other *hospital) {
	if other == h || !s.connected(h, other) || s.lost(h, other) {
		return
	}

	query, sitsOut := h.ownQuery()
	s.res.Sent[h.party-1] += int64(len(query.Digest))
	s.after(s.delay(h, other), "query", other.party, [32]byte{}, func() error {
		if !s.connected(h, other) || other.paused {
			return nil
		}

		answer, err := other.session.Answer(query, s.forwardsFor(other).Or(protocol.NewSet(h.party)))
		if err != nil {
			return err
		}
		if sitsOut {
			other.pacer.ObserveSitOut(h.party, query.Round)
		}
		if sitsOut || h.recalling {
			h.receiveWhole(other, answer, query.Round, sitsOut)
			return nil
		}

		for _, m := range answer {
			for _, sent := range s.tamper(other, h, m) {
				s.send(other, h, protocol.Received{Message: sent})
			}
		}
		return nil
	})
}

// fetch simulates the download of a part from any reachable hospital that serves it, and retries until one does.
func (s *sim) fetch(h *hospital, want protocol.Want) {
	if want.Count > 0 {
		s.fetchChunks(h, want)
		return
	}

	obsolete := h.downloadGuard()
	// The source is not chosen yet, so the request takes the delay of h's own link.
	s.after(s.delay(h, h), "fetch", h.party, want.Ref.Root, func() error {
		if obsolete() {
			return nil
		}
		if content, ok := h.disk.parts[want.Ref.Root]; ok { // never a partialSource: no part is wanted both whole and in chunks
			return h.deliver(protocol.Fetched{Ref: want.Ref, Source: content})
		}

		for _, other := range s.sources(want) {
			content, ok := other.offer(want.Ref.Root, h)
			if !ok || !s.connected(h, other) || other.paused {
				continue
			}

			copied, err := copyOf(content)
			if err != nil {
				return err
			}

			wait := s.download(other, h, int(want.Ref.Size))
			if wait == 0 {
				h.disk.parts[want.Ref.Root] = copied
				return h.deliver(protocol.Fetched{Ref: want.Ref, Source: copied})
			}

			s.after(wait, "fetched", h.party, want.Ref.Root, func() error {
				if obsolete() {
					return nil
				}
				h.disk.parts[want.Ref.Root] = copied
				return h.deliver(protocol.Fetched{Ref: want.Ref, Source: copied})
			})
			return nil
		}

		s.poll(retryFetch, "retry", h.party, want.Ref.Root, func() error {
			if !obsolete() {
				s.fetch(h, want)
			}
			return nil
		})
		return nil
	})
}

// downloadGuard returns a function that reports whether a download that begins now has become obsolete: by a crash or, in a timed
// run, by the end of its round.
func (h *hospital) downloadGuard() (obsolete func() bool) {
	incarnation := h.incarnation
	round := h.disk.round
	return func() bool { return h.incarnation != incarnation || h.sim.opt.Timing != nil && h.disk.round != round }
}

// sources returns the hospitals in the order in which they are asked for a part. A timed run begins with its author, as nodes do.
func (s *sim) sources(want protocol.Want) []*hospital {
	if s.opt.Timing == nil || want.From == 0 {
		return s.hospitals[1:]
	}
	return slices.Concat(s.hospitals[want.From:], s.hospitals[1:want.From])
}

// offer returns a whole part that this hospital has made or fetched, unless it withholds it from the requester.
func (h *hospital) offer(root protocol.Hash, to *hospital) (protocol.Source, bool) {
	if h.withholds(to) {
		return nil, false
	}
	content := h.has(root)
	_, incomplete := content.(partialSource)
	return content, content != nil && !incomplete
}

// has returns a part, or the stored chunks of it, or nil.
func (h *hospital) has(root protocol.Hash) protocol.Source {
	for _, stored := range []map[protocol.Hash]protocol.Source{h.serving, h.disk.parts, h.disk.previousParts} {
		if content, ok := stored[root]; ok {
			return content
		}
	}
	return nil
}

// withholds reports whether this hospital is Byzantine and refuses to serve another.
func (h *hospital) withholds(to *hospital) bool {
	return h.sim.byzantine().Has(h.party) && (h.sim.opt.ServeNobody || h.sim.adversary.deceived.Has(to.party))
}

func copyOf(s protocol.Source) (protocol.Chunks, error) {
	chunks := make(protocol.Chunks, s.Chunks())
	for i := range chunks {
		chunk, err := s.Chunk(i)
		if err != nil {
			return nil, err
		}
		chunks[i] = append([]byte{}, chunk...)
	}
	return chunks, nil
}
