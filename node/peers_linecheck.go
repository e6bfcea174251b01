package node

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/proto"
	"github.com/quic-go/quic-go"

	"consilium/node/streams"
	"consilium/protocol"
)

// probeProtocol answers the probes of judgeLine.
const probeProtocol = libp2p.ID("/consilium/probe/1")

const (
	// A stream that lasts this long has its connection checked, well before it would time out. A large federation allows more.
	minStall = 5 * time.Second
	maxStall = 12 * time.Second

	// Between two checks of a connection. The pause doubles while the line stays slow, since the probes add to its load.
	minCheckPause = 20 * time.Second
	maxCheckPause = 5 * time.Minute
)

// lastingProtocols are those whose streams last long on any connection.
var lastingProtocols = []libp2p.ID{GossipProtocol, probeProtocol, proto.ProtoIDv2Hop, proto.ProtoIDv2Stop}

// lineChecker finds the connections that are alive and carry little, and has their transport avoided (peers_transport.go). It checks
// one at a time, so that its probes do not compete.
type lineChecker struct {
	hospital *Hospital

	mu     sync.Mutex
	checks map[lineID]*lineCheck
}

// lineID names a member's direct connection, or the bulk connection that this hospital has dialled.
type lineID struct {
	party protocol.Party
	bulk  bool
}

// lineCheck is the schedule and the history of the checks of one line.
type lineCheck struct {
	wanted bool
	due    time.Time
	pause  time.Duration
	stalls int // consecutive verdicts of lineStalled
}

// start registers the handlers, and checks connections until the hospital is closed.
func (l *lineChecker) start() {
	h := l.hospital
	if h.options.NewHost != nil {
		return // a simulated network has one transport
	}

	streams.Handle(h.Host, probeProtocol, streams.Members(h), l.serveProbe)
	streams.Handle(h.Host, avoidProtocol, streams.Members(h), h.serveAvoidance)
	h.Go(func() {
		var scanned time.Time
		for h.sleep(h.Every(time.Second)) {
			scanned = l.findStalls(scanned)
			for _, id := range l.takeDue() {
				l.record(id, l.check(id))
			}
		}
	})
}

func (l *lineChecker) stallTime() time.Duration { return min(l.hospital.Every(minStall), maxStall) }

// findStalls asks for a check of each connection with a stream that has lasted for stallTime. It looks at the streams that were opened
// after the time that it returned last.
func (l *lineChecker) findStalls(after time.Time) (until time.Time) {
	h := l.hospital
	until = time.Now().Add(-l.stallTime())
	isStalled := func(s network.Stream) bool {
		opened := s.Stat().Opened
		return opened.After(after) && !opened.After(until) && !slices.Contains(lastingProtocols, s.Protocol())
	}

	for _, c := range h.Host.Network().Conns() {
		if !slices.ContainsFunc(c.GetStreams(), isStalled) {
			continue
		}
		if isRelayed(c) {
			l.want(lineID{party: h.PartyOf(relayOf(c))})
		} else {
			l.want(lineID{party: h.PartyOf(c.RemotePeer())})
		}
	}
	return until
}

// want asks for a check, which follows when the pause after the last one is over.
func (l *lineChecker) want(id lineID) {
	if id.party == 0 {
		return // a guest
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	if l.checks[id] == nil {
		l.checks[id] = &lineCheck{}
	}
	l.checks[id].wanted = true
}

func (l *lineChecker) isPaused(id lineID) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.checks[id] != nil && time.Now().Before(l.checks[id].due)
}

// takeDue returns the lines to check now.
func (l *lineChecker) takeDue() (due []lineID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for id, c := range l.checks {
		if c.wanted && !time.Now().Before(c.due) {
			c.wanted = false
			c.due = time.Now().Add(maxCheckPause) // until record sets it
			due = append(due, id)
		}
	}
	return due
}

// record schedules the next check of a line.
func (l *lineChecker) record(id lineID, verdict lineVerdict) {
	h := l.hospital
	// A stalled TCP connection also holds up the pings, and so is left to the failureDetector.
	stalled := verdict == lineStalled && !id.bulk && h.bulk.quicConn(id.party) != nil

	l.mu.Lock()
	defer l.mu.Unlock()
	c := l.checks[id]
	if verdict == lineHealthy || verdict == lineImpaired {
		c.pause = 0
	}
	c.pause = min(max(2*c.pause, minCheckPause), maxCheckPause)
	c.due = time.Now().Add(h.Every(c.pause))

	if verdict == lineOverloaded { // nothing was learnt
		c.wanted = true
		return
	}
	if !stalled {
		c.stalls = 0
		return
	}
	c.wanted = true
	c.stalls++
	if c.stalls == stallsToWarn {
		h.Logger.Warn(stalledWarning([]string{h.Name(id.party)}))
	}
}

// stalled returns the connected members whose connection has carried nothing in several checks.
func (l *lineChecker) stalled() (set protocol.Set) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for id, c := range l.checks {
		if c.stalls >= stallsToWarn && l.hospital.IsConnected(id.party) {
			set.Add(id.party)
		}
	}
	return set
}

// check judges a line, and leaves its transport if another is much faster.
func (l *lineChecker) check(id lineID) lineVerdict {
	h := l.hospital
	suspect, kind, found := l.suspect(id)
	if !found {
		return lineHealthy
	}

	var other *alternative
	verdict, rate := judgeLine(h.ctx, suspect, func() (probedLine, bool) {
		if other = h.alternativeTo(id.party, kind); other == nil {
			return probedLine{}, false
		}
		return probeLine(other.open, other.rtt), true
	})
	h.Logger.Debug("check a connection", "hospital", h.Name(id.party), "transport", kind, "verdict", verdict, "bytes/s", int(rate))

	if verdict == lineImpaired {
		h.leaveTransport(id.party, kind, other)
	} else if other != nil {
		other.close()
	}
	return verdict
}

// suspect returns a line as judgeLine sees it, with its transport, or false if it has closed.
func (l *lineChecker) suspect(id lineID) (s suspectLine, kind transportKind, found bool) {
	h := l.hospital
	conns := h.directConns(id.party)
	if len(conns) == 0 {
		return s, 0, false
	}

	c := busiest(conns)
	overTCP := h.members.tlsBytes[c.RemotePeer()]
	s.Carried = func() int64 { return int64(overTCP.received.Load() + overTCP.sent.Load()) }
	if id.bulk {
		bulk := h.bulk.current(id.party)
		s.probedLine = probeLine(openerOutsideSwarm(bulk), roundTripTime(c))
		return s, transportTCP, bulk != nil
	}

	if conn := (*quic.Conn)(nil); c.As(&conn) {
		s.Packets = func() uint64 { return conn.ConnectionStats().PacketsReceived }
		s.Carried = deliveredBytes(func() lineCounters {
			stats := conn.ConnectionStats()
			return lineCounters{
				BytesReceived:   int64(stats.BytesReceived),
				PacketsReceived: int64(stats.PacketsReceived),
				BytesSent:       int64(stats.BytesSent) - int64(stats.BytesLost),
			}
		})
	}
	s.probedLine = probeLine(openerOn(c), roundTripTime(c))
	return s, transportOf(c.RemoteMultiaddr()), true
}

// busiest returns the connection with the most streams, which is where libp2p opens the next.
func busiest(conns []network.Conn) network.Conn {
	return slices.MaxFunc(conns, func(a, b network.Conn) int { return len(a.GetStreams()) - len(b.GetStreams()) })
}

func probeLine(open streamOpener, rtt time.Duration) probedLine {
	return probedLine{
		Open: func(ctx context.Context) (probeStream, error) { return open(ctx, probeProtocol) },
		RTT:  rtt,
	}
}

// serveProbe handles a stream of probeProtocol. If the probe fails, this side checks the connection too: it may be the only one that
// can dial another. It does not during a pause, or the two would prompt each other for as long as the line is slow.
func (l *lineChecker) serveProbe(s network.Stream, from streams.Caller) {
	_ = s.SetDeadline(time.Now().Add(echoTimeout))
	if err := echoProbe(s); err != nil {
		_ = s.Reset()
		if id := (lineID{party: from.Party}); !l.isPaused(id) {
			l.want(id)
		}
		return
	}
	_ = s.Close()
}
