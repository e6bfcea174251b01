package node

import (
	"context"
	"io"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"

	"consilium/node/streams"
	"consilium/protocol"
)

// suspicionProtocol carries the members that have not answered the sender's ping, as a bitmap like that of livenessProtocol. The
// recipient only pings them itself, so nobody can have another declared dead.
const suspicionProtocol = libp2p.ID("/consilium/suspect/1")

const (
	watchAllUpTo = 8              // connected members; beyond that a hospital watches watchCount of them
	watchCount   = 3              // and each is watched by as many
	lateTicks    = probeTicks + 2 // of silence, plus lateRTTs round trips, after which a watcher tells the others
	lateRTTs     = 3
)

// watchedBy returns the connected members whose idle connections a hospital pings. They are spaced evenly around the ring of party
// numbers, so that neighbours in the roster, which may fail together, do not depend on each other to be missed.
func watchedBy(self protocol.Party, connected protocol.Set) (watched protocol.Set) {
	if connected.Len() <= watchAllUpTo {
		return connected
	}

	ring := connected.Or(protocol.NewSet(self)).Parties()
	next := slices.Index(ring, self) + 1
	for i := range watchCount {
		watched.Add(ring[(next+i*len(ring)/watchCount)%len(ring)])
	}
	return watched
}

// check watches some members until they are heard again. Those that have been quiet for long enough are pinged at the next tick.
func (d *failureDetector) check(members protocol.Set) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, a := range d.conns {
		if members.Has(a.party) && !a.awaited && a.silentTicks < probeTicks {
			a.awaited = true
			a.silentTicks = min(a.quietTicks, probeTicks-1)
			a.unsentTicks = a.silentTicks
		}
	}
}

// checkAwaited checks the members whom a round awaits, or a sample if they are many. Such a round is slow rather than short of one
// member, and pinging all would slow it further. Their own watchers still report those that have died.
func (d *failureDetector) checkAwaited(members protocol.Set) {
	d.check(watchedBy(d.hospital.Self, members))
}

// report tells all other connected members which ones are late.
func (d *failureDetector) report(late protocol.Set) {
	h := d.hospital
	for _, party := range protocol.NewSet(h.Connected()...).Minus(late).Parties() {
		h.Go(func() {
			ctx, cancel := context.WithTimeout(network.WithNoDial(h.ctx, "report a suspicion"), probeTimeout)
			defer cancel()
			if s, err := h.NewStream(ctx, party, suspicionProtocol); err == nil {
				sendMembers(s, late)
			}
		})
	}
}

// receiveReport handles a stream of suspicionProtocol.
func (d *failureDetector) receiveReport(s network.Stream, _ streams.Caller) {
	defer s.Close()
	_ = s.SetDeadline(time.Now().Add(probeTimeout))
	if late, err := readMembers(s, d.hospital.Parties()); err == nil {
		d.check(late)
	}
}

// sendMembers writes a bitmap in which party p is bit p−1, and ends the stream.
func sendMembers(s network.Stream, members protocol.Set) {
	var bitmap [protocol.MaxParties / 8]byte
	for _, p := range members.Parties() {
		bitmap[(p-1)/8] |= 1 << ((p - 1) % 8)
	}

	_ = s.SetDeadline(time.Now().Add(probeTimeout))
	if _, err := s.Write(bitmap[:]); err != nil {
		_ = s.Reset()
		return
	}
	_ = s.Close()
}

// readMembers reads what sendMembers has written, and ignores the bits beyond the roster.
func readMembers(r io.Reader, parties int) (members protocol.Set, err error) {
	var bitmap [protocol.MaxParties / 8]byte
	if _, err := io.ReadFull(r, bitmap[:]); err != nil {
		return members, err
	}

	for i := range parties {
		if bitmap[i/8]>>(i%8)&1 == 1 {
			members.Add(protocol.Party(i + 1))
		}
	}
	return members, nil
}
