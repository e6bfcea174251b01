package service

import (
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"consilium/protocol"
)

const (
	exchangeInterval = 10 * time.Second
	// maxHelloAge is how long a hello counts as a report of its sender's peers. One that is needed has by then missed its renewal twice.
	maxHelloAge       = 3 * exchangeInterval
	lossNoticedWithin = 10 * time.Second // by every member, after a node has died
	// searchFanout is how many random peers are asked in each interval while some member is not connected, since they may reach it.
	searchFanout = 3
)

// presence holds what the exchanges have shown about each other hospital, by party.
type presence struct {
	sync.Mutex
	hellos           []hello                            // the latest
	synced           protocol.Set                       // the last exchange that this hospital began has succeeded, under one roster
	syncedOnce       protocol.Set                       // some such exchange has succeeded since the node started
	otherRosterSince [protocol.MaxParties + 1]time.Time // zero while the rosters agree
	connected        protocol.Set                       // at the last call of reachable
	lostAt           [protocol.MaxParties + 1]time.Time // when this hospital last lost its connection
}

// reachable returns this hospital, its connected peers that have said hello, and the peers that those have recently reported.
func (x *peers) reachable() protocol.Set {
	x.presence.Lock()
	defer x.presence.Unlock()
	return x.presence.reachable(x.hospital.Self, protocol.NewSet(x.hospital.Connected()...), maxHelloAge, time.Now()).
		And(protocol.AllOf(x.hospital.Parties()))
}

// reachable implements peers.reachable. Hellos older than maxAge report nobody. The caller holds the lock.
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

// duePeers returns the peers of one interval's exchanges. Their number does not grow with the federation, unless exchanges fail or
// links are down. The caller holds the lock.
func (p *presence) duePeers(others, connected protocol.Set, now time.Time) protocol.Set {
	due := connected.Minus(p.synced)
	missing := others.Minus(connected)
	fanout := 1
	if missing.Len() > 0 {
		fanout = searchFanout
	}

	// A member that only others reach stays reachable as long as one of them keeps reporting it.
	for _, party := range connected.Parties() {
		if h := &p.hellos[party]; now.Sub(h.at) < maxHelloAge && slices.ContainsFunc(h.Connected, missing.Has) {
			due.Add(party)
			missing = missing.Minus(protocol.NewSet(h.Connected...))
		}
	}

	peers := connected.Parties()
	for _, i := range rand.Perm(len(peers))[:min(fanout, len(peers))] {
		due.Add(peers[i])
	}
	return due
}

// setSynced records the outcome of an exchange that this hospital began.
func (p *presence) setSynced(party protocol.Party, synced bool) {
	p.Lock()
	defer p.Unlock()
	p.synced = p.synced.Minus(protocol.NewSet(party))
	if synced {
		p.synced.Add(party)
		p.syncedOnce.Add(party)
	}
}

// everSynced returns the hospitals whose notices this node has pulled since it started.
func (p *presence) everSynced() protocol.Set {
	p.Lock()
	defer p.Unlock()
	return p.syncedOnce
}

// knows reports whether a hospital has said hello, under this roster, since this node started.
func (p *presence) knows(party protocol.Party) bool {
	p.Lock()
	defer p.Unlock()
	return !p.hellos[party].at.IsZero()
}

// failing returns those of the connected hospitals whose last hello says that they cannot compute a study.
func (p *presence) failing(study protocol.Hash, connected []protocol.Party) (set protocol.Set) {
	p.Lock()
	defer p.Unlock()
	for _, party := range connected {
		if p.hellos[party].Failing == study {
			set.Add(party)
		}
	}
	return set
}
