package node

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-yamux/v5"
	"github.com/multiformats/go-multistream"
	"github.com/quic-go/quic-go"

	"consilium/internal/base/clock"
	"consilium/node/streams"
	"consilium/protocol"
)

// livenessProtocol serves the members from which this node has heard lately, as a bitmap in which party p is bit p−1.
const livenessProtocol = libp2p.ID("/consilium/alive/1")

// Silence is counted in ticks and not by the clock. A node that was itself suspended or starved misses ticks, and so does not
// blame the others for that time.
const (
	livenessTick = 500 * time.Millisecond
	probeTicks   = 5  // between the probes of an idle connection
	overdueTicks = 9  // longer than an idle and healthy connection stays silent
	suspectTicks = 14 // of silence, after which a connection is closed unless a witness objects

	probeTimeout   = suspectTicks * livenessTick
	witnessTimeout = time.Second
	maxWitnesses   = 8
)

// failureDetector closes the connections of members that have died without closing them. QUIC would keep such a connection for 30
// to 45 seconds, and so would yamux after a power cut.
//
// Any byte that the transport receives is a sign of life, even an acknowledgement, so a member is not suspected because its
// application is busy or its answer is queued behind a large transfer. Idle connections are probed. A full line can still starve one
// connection for the sake of another, so a suspicion is put to other members first, much like the indirect probes of SWIM (Das,
// Gupta and Motivala 2002). A witness that lies can only keep a dead connection open until its transport gives up, or withhold its
// own objection.
//
// As in SWIM, the upkeep does not grow with the pairs. A large federation's hospital watches only a few members all the time, and
// reports those that are late (peers_suspicion.go). It watches any other while that owes an answer, is reported, or is awaited by
// a round.
type failureDetector struct {
	hospital *Hospital
	polling  atomic.Bool // witnesses are being asked

	mu     sync.Mutex
	conns  map[network.Conn]*activity
	silent protocol.Set // members whose connections were all overdue when they were last seen
}

// activity is the recent history of one connection.
type activity struct {
	party                    protocol.Party
	received, sent           uint64 // bytes, at the last tick
	silentTicks, unsentTicks int    // since each has changed, without the ticks at which the connection was idle and unwatched
	quietTicks               int    // since received has changed, with those ticks
	awaited                  bool   // it is watched until something arrives
	reported                 bool   // the others know of the present silence
}

// start registers the handler for probes, and watches the connections until the hospital is closed.
func (d *failureDetector) start() {
	h := d.hospital
	streams.Handle(h.Host, livenessProtocol, streams.Members(h), d.serve)
	streams.Handle(h.Host, suspicionProtocol, streams.Members(h), d.receiveReport)
	h.Go(func() {
		for range clock.Ticks(h.ctx, livenessTick) {
			d.tick()
		}
	})
}

// tick asks quiet connections for a sign of life, and starts a poll about those that have been silent for too long.
func (d *failureDetector) tick() {
	due := d.observe()
	for _, c := range due.idle {
		d.hospital.Go(func() { ping(c) })
	}
	for _, c := range due.halfIdle {
		d.hospital.Go(func() { _, _ = d.probe(c, probeTimeout) }) // only the traffic matters
	}
	if due.late.Len() > 0 {
		d.report(due.late)
	}

	if len(due.suspects) > 0 && d.polling.CompareAndSwap(false, true) {
		d.hospital.Go(func() {
			defer d.polling.Store(false)
			d.closeIfConfirmed(due.suspects)
		})
	}
}

// findings is what one tick has to act on.
type findings struct {
	idle     []network.Conn // due for a sign of life, and quiet in both directions
	halfIdle []network.Conn // due, and quiet in only one
	suspects []network.Conn
	late     protocol.Set // to be reported
}

// observe updates the activity of all connections to members.
func (d *failureDetector) observe() (due findings) {
	d.mu.Lock()
	defer d.mu.Unlock()
	h := d.hospital
	connected := d.track(h.Host.Network().Conns())
	watched := watchedBy(h.Self, connected)

	for c, a := range d.conns {
		received, sent := h.transportBytes(c)
		if !a.update(received, sent, watched.Has(a.party)) {
			continue
		}

		// The receiver of a long transfer over TCP probes too: the sender sees no acknowledgements, and its own probes are queued
		// behind its data. So a probe is due every probeTicks while either direction is idle.
		switch ticks := max(a.silentTicks, a.unsentTicks); {
		case ticks == probeTicks && min(a.silentTicks, a.unsentTicks) >= probeTicks-1: // the last answer may have come a tick later
			due.idle = append(due.idle, c)
		case ticks > 0 && ticks%probeTicks == 0:
			due.halfIdle = append(due.halfIdle, c)
		}
		if a.silentTicks >= suspectTicks {
			due.suspects = append(due.suspects, c)
		}

		// In a small federation everybody notices by itself.
		if watched != connected && watched.Has(a.party) && !a.reported && a.isLate(c) {
			a.reported = true
			due.late.Add(a.party)
		}
	}

	// Members without a connection keep their last verdict, which fellSilent reports. The others are judged afresh.
	d.silent = d.silent.Or(connected).Minus(d.silentLessThan(overdueTicks))
	return due
}

// track makes d.conns the open connections to members, and returns those members. The caller holds d.mu.
func (d *failureDetector) track(open []network.Conn) (connected protocol.Set) {
	before := d.conns
	d.conns = make(map[network.Conn]*activity, len(open))
	for _, c := range open {
		a := before[c]
		if a == nil {
			a = &activity{party: d.hospital.PartyOf(c.RemotePeer())}
		}
		if a.party != 0 { // no guest
			d.conns[c] = a
			connected.Add(a.party)
		}
	}
	return connected
}

// update advances the counts of ticks by one, and resets the count of each direction in which bytes have moved. It returns false for
// an idle connection that nobody waits for.
func (a *activity) update(received, sent uint64, watched bool) bool {
	heard := received != a.received
	spoke := sent != a.sent
	a.received = received
	a.sent = sent
	a.quietTicks++
	a.awaited = !heard && (a.awaited || spoke)
	if !watched && !heard && !a.awaited {
		return false
	}

	a.silentTicks++
	if heard {
		a.silentTicks = 0
		a.quietTicks = 0
		a.reported = false
	}
	a.unsentTicks++
	if spoke {
		a.unsentTicks = 0
	}
	return true
}

// isLate reports whether the answer to a ping should have come. Allowing for the round-trip time keeps a distant or overloaded member
// from being reported again and again.
func (a *activity) isLate(c network.Conn) bool {
	return a.silentTicks >= lateTicks && a.silentTicks >= lateTicks+int(lateRTTs*roundTripTime(c)/livenessTick)
}

// transportBytes returns how many bytes a connection to a member has received and sent below its streams. A member's TCP
// connections and circuits share one count. What arrives on bulk connections counts for QUIC, which they may starve on a full line.
func (h *Hospital) transportBytes(c network.Conn) (received, sent uint64) {
	if conn := (*quic.Conn)(nil); c.As(&conn) {
		stats := conn.ConnectionStats()
		return stats.BytesReceived + h.bulk.members[h.PartyOf(c.RemotePeer())].received.Load(), stats.BytesSent
	}
	count := h.members.tlsBytes[c.RemotePeer()]
	return count.received.Load(), count.sent.Load()
}

// silentLessThan returns the members with a connection that has not been silent for so many ticks. The caller holds d.mu.
func (d *failureDetector) silentLessThan(ticks int) (set protocol.Set) {
	for _, a := range d.conns {
		if a.silentTicks < ticks {
			set.Add(a.party)
		}
	}
	return set
}

// fellSilent reports whether a member had stopped answering before its last connection ended, whoever closed that.
func (d *failureDetector) fellSilent(p protocol.Party) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.silent.Has(p)
}

// closeIfConfirmed polls the witnesses, and closes the suspect connections whose silence a full line does not explain.
func (d *failureDetector) closeIfConfirmed(suspects []network.Conn) {
	witnesses := d.chooseWitnesses(suspects)
	answered, heard := d.poll(witnesses)
	if len(witnesses) > 0 && answered.Len() == 0 {
		return // others are audible and yet slow to answer, so it is this hospital's own line that is full
	}

	for _, c := range suspects {
		d.mu.Lock()
		a := d.conns[c]
		audible := d.silentLessThan(suspectTicks)
		stillSilent := a != nil && a.silentTicks >= suspectTicks
		d.mu.Unlock()

		// A member that answers promptly on another connection has no full line, so this connection is dead. Of a member that is
		// silent on all, the witnesses must have heard nothing either.
		if stillSilent && (answered.Has(a.party) || !audible.Has(a.party) && !heard.Has(a.party)) {
			d.hospital.Logger.Debug("close a silent connection", "hospital", d.hospital.Name(a.party))
			_ = c.Close()
		}
	}
}

// chooseWitnesses returns connections that are not suspect: those to the suspects' own members, and up to maxWitnesses random others.
func (d *failureDetector) chooseWitnesses(suspects []network.Conn) []network.Conn {
	d.mu.Lock()
	defer d.mu.Unlock()
	var own, others []network.Conn
	for c, a := range d.conns {
		switch {
		case a.silentTicks >= suspectTicks: // a suspect is no witness
		case slices.ContainsFunc(suspects, func(s network.Conn) bool { return s.RemotePeer() == c.RemotePeer() }):
			own = append(own, c)
		default:
			others = append(others, c)
		}
	}

	rand.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })

	// One that is overdue may have died with the suspects, and would make the poll wait for its timeout.
	isOverdue := func(c network.Conn) bool { return d.conns[c].silentTicks >= overdueTicks }
	if prompt := slices.DeleteFunc(slices.Clone(others), isOverdue); len(prompt) >= maxWitnesses {
		others = prompt
	}
	return append(own, others[:min(len(others), maxWitnesses)]...)
}

// poll probes the witnesses in parallel. It returns those that answered within witnessTimeout, and the members that any of them
// has heard lately.
func (d *failureDetector) poll(witnesses []network.Conn) (answered, heard protocol.Set) {
	var mu sync.Mutex
	var all sync.WaitGroup
	for _, c := range witnesses {
		all.Go(func() {
			if audible, err := d.probe(c, witnessTimeout); err == nil {
				mu.Lock()
				defer mu.Unlock()
				answered.Add(d.hospital.PartyOf(c.RemotePeer()))
				heard = heard.Or(audible)
			}
		})
	}
	all.Wait()
	return answered, heard
}

// ping sends one packet, which the transport at the other end answers. That costs a fraction of a probe's stream.
// It would not do for a busy one, because yamux sends no ping while an earlier one is unanswered. A ping
// that fails is followed by a probe.
func ping(c network.Conn) {
	if conn := (*quic.Conn)(nil); c.As(&conn) {
		_ = conn.SendDatagram([]byte{0}) // nobody reads it, and QUIC acknowledges it
	} else if session := (*yamux.Session)(nil); c.As(&session) {
		_, _ = session.Ping()
	}
}

// probe asks the member at the other end of a connection whom it has heard lately.
func (d *failureDetector) probe(c network.Conn, timeout time.Duration) (audible protocol.Set, err error) {
	ctx, cancel := context.WithTimeout(d.hospital.ctx, timeout)
	defer cancel()

	s, err := streamOn(ctx, c, livenessProtocol)
	if errors.Is(err, multistream.ErrNotSupported[libp2p.ID]{}) {
		return audible, nil // a refusal is an answer too
	}
	if err != nil {
		return audible, err
	}
	defer s.Close()
	defer context.AfterFunc(ctx, func() { _ = s.Reset() })()
	return readMembers(s, d.hospital.Parties())
}

// serve handles a stream of livenessProtocol.
func (d *failureDetector) serve(s network.Stream, _ streams.Caller) {
	var heard protocol.Set
	d.mu.Lock()
	for _, a := range d.conns {
		if a.quietTicks < suspectTicks {
			heard.Add(a.party)
		}
	}
	d.mu.Unlock()

	sendMembers(s, heard)
}
