package node

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"
	"github.com/multiformats/go-multistream"

	"consilium/protocol"
)

const (
	maxCircuits    = 4 // dialled to one hospital: libp2p allows 8 connections, and both sides may dial
	reserveRetry   = 10 * time.Second
	circuitTimeout = time.Second // to open a stream on one circuit before the next is tried
)

// relayClient manages the relays of a hospital that accepts no inbound connections. Such a hospital dials the members that have an
// address, and reaches other outbound-only members through relays. It discovers the relays by asking every member for a
// reservation, and keeps circuits through several at once, so that one slow or broken relay does not delay it.
type relayClient struct {
	hospital    *Hospital
	circuits    *circuitTransport
	reconnected []chan struct{} // by party: signalled at a new connection, since the old reservation may be gone

	mu       sync.Mutex
	asked    protocol.Set // members that were asked for a reservation
	relays   protocol.Set // those that granted it
	dialling map[circuit]bool
	slow     map[circuit]bool // circuits that were slow to open a stream
	warned   sync.Once
}

type circuit struct{ relay, to protocol.Party }

// isOutboundOnly reports whether others cannot dial this hospital, because it does not listen or has no address.
func (h *Hospital) isOutboundOnly() bool {
	// Under Options.Dial, in tests, a hospital has no address until it listens, so there only Listen counts.
	return len(h.options.Listen) == 0 || h.options.Dial == nil && !h.hasAddress(h.Self)
}

func (h *Hospital) hasAddress(p protocol.Party) bool { return len(h.dialAddresses(p)) > 0 }

func newRelayClient(h *Hospital) (*relayClient, error) {
	guard, ok := h.Host.Network().ResourceManager().(*resourceGuard)
	if !ok {
		return nil, errors.New("relays need a real libp2p host, and Options.NewHost has replaced it")
	}
	circuits, err := newCircuitTransport(h.Host, guard.upgrader)
	if err != nil {
		return nil, err
	}

	o := &relayClient{
		hospital:    h,
		circuits:    circuits,
		reconnected: make([]chan struct{}, h.Parties()+1),
		dialling:    map[circuit]bool{},
		slow:        map[circuit]bool{},
	}
	for party := range o.reconnected {
		o.reconnected[party] = make(chan struct{}, 1)
	}
	return o, nil
}

// start asks every member for a reservation, and schedules the warning about too few relays.
func (o *relayClient) start() {
	h := o.hospital
	h.OnConnect(func(p protocol.Party) {
		select {
		case o.reconnected[p] <- struct{}{}:
		default:
		}
	})

	for _, party := range h.Others() {
		h.Go(func() { o.keepReservation(party) })
	}

	h.Go(func() {
		select {
		case <-h.ctx.Done():
		case <-time.After(reserveRetry): // an offline member is never asked, so do not wait for all answers
			o.warned.Do(o.warn)
		}
	})
}

// keepReservation requests and renews a reservation with one member, whenever there is a direct connection to it.
func (o *relayClient) keepReservation(relay protocol.Party) {
	h := o.hospital
	wait := time.Duration(0)
	for {
		select {
		case <-h.ctx.Done():
			return
		case <-o.reconnected[relay]:
		case <-time.After(wait):
		}

		wait = reserveRetry
		if !h.isDirect(relay) {
			continue
		}

		// WithNoDial keeps the request from dialling a connection that was just lost. Its text is only a label.
		ctx := network.WithNoDial(h.ctx, "ask who is connected")
		err := reserve(ctx, h.Host, h.members.ids[relay])
		if err == nil {
			wait = renewAfter
		}
		o.recordRelay(relay, err == nil)
	}
}

// recordRelay records whether a member has granted a reservation. Once all members with an address have been asked, it warns if too
// few did.
func (o *relayClient) recordRelay(party protocol.Party, relays bool) {
	o.mu.Lock()
	o.asked.Add(party)
	o.relays = o.relays.Minus(protocol.NewSet(party))
	if relays {
		o.relays.Add(party)
	}

	all := true
	for _, other := range o.hospital.Others() {
		all = all && (o.asked.Has(other) || !o.hospital.hasAddress(other))
	}
	o.mu.Unlock()

	if relays {
		o.hospital.Logger.Debug("relays", "hospital", o.hospital.Name(party))
		o.hospital.peers.wake() // other hospitals may be reachable through it now
	}
	if all {
		o.warned.Do(o.warn)
	}
}

// warn logs a warning if too few hospitals relay.
func (o *relayClient) warn() {
	o.mu.Lock()
	relays := o.relays.Parties()
	o.mu.Unlock()
	if text := o.hospital.relayWarning(relays); text != "" {
		o.hospital.Logger.Warn(text)
	}
}

// relayWarning describes the consequences of having only these relays. It returns "" if there are at least two, or none is needed.
func (h *Hospital) relayWarning(relays []protocol.Party) string {
	var others []string
	for _, p := range h.Others() {
		if !h.hasAddress(p) {
			others = append(others, h.Name(p))
		}
	}

	const cure = "relay = true in the config.toml of a hospital that others can reach"
	switch {
	case len(others) == 0 || len(relays) > 1:
		return ""
	case len(relays) == 0:
		return "this hospital cannot reach " + strings.Join(others, ", ") + ": neither accepts inbound connections, and no " +
			"member relays; set " + cure
	default:
		return "only " + h.Name(relays[0]) + " relays between this hospital and " + strings.Join(others, ", ") +
			", and so could delay this hospital's messages in a study; add a second relay: " + cure
	}
}

// explainOutboundOnly explains why a member without an address is not connected. lost says that it was connected before.
func (h *Hospital) explainOutboundOnly(lost bool) string {
	if o := h.relayClient; o != nil {
		o.mu.Lock()
		relays := o.relays
		o.mu.Unlock()
		if relays.Len() == 0 {
			return "neither accepts inbound connections, and no connected hospital relays"
		}
	}
	if lost {
		return "it was connected earlier, and will reconnect by itself"
	}

	const waiting = "it has no address, and has not dialled this hospital yet"
	if h.hasMoved() {
		return waiting + "; if it has missed this hospital's new address, it needs the line that `hospital-node address` has printed"
	}
	return waiting
}

// connect dials the missing circuits to another outbound-only hospital in parallel, and returns as soon as there is a connection.
func (o *relayClient) connect(ctx context.Context, p protocol.Party) error {
	h := o.hospital
	free := o.claimRelays(p)
	results := make(chan error, len(free))
	for _, relay := range free {
		h.Go(func() {
			// The dial runs under the hospital's context, so that the other circuits are completed after connect has returned.
			err := o.circuits.dial(h.ctx, h.members.ids[relay], h.members.ids[p])
			o.mu.Lock()
			delete(o.dialling, circuit{relay, p})
			o.mu.Unlock()
			results <- err
		})
	}

	errs := []error{errors.New("no relay has a connection to it")}
	for range free {
		if h.IsConnected(p) {
			return nil
		}
		select {
		case err := <-results:
			if err == nil {
				return nil
			}
			errs = append(errs, err)
		case <-ctx.Done():
			return ctx.Err()
		}
	}

	if h.IsConnected(p) {
		return nil
	}
	return errors.Join(errs...)
}

// claimRelays picks random unused relays to a hospital, up to maxCircuits with those in use, and marks them as being dialled. The
// caller must dial them and clear the marks.
func (o *relayClient) claimRelays(to protocol.Party) []protocol.Party {
	h := o.hospital
	used := map[peer.ID]bool{}
	for _, c := range h.Host.Network().ConnsToPeer(h.members.ids[to]) {
		relay := relayOf(c)
		if relay == "" {
			return nil // a direct connection needs no circuits
		}
		used[relay] = true
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	var free []protocol.Party
	for _, relay := range o.relays.Parties() {
		if relay != to && !used[h.members.ids[relay]] && !o.dialling[circuit{relay, to}] && h.IsConnected(relay) {
			free = append(free, relay)
		}
	}

	rand.Shuffle(len(free), func(i, j int) { free[i], free[j] = free[j], free[i] })
	free = free[:min(len(free), max(0, maxCircuits-len(used)))]
	for _, relay := range free {
		o.dialling[circuit{relay, to}] = true
	}
	return free
}

// isDirect reports whether there is a connection without a relay.
func (h *Hospital) isDirect(p protocol.Party) bool {
	return slices.ContainsFunc(h.Host.Network().ConnsToPeer(h.members.ids[p]), func(c network.Conn) bool { return relayOf(c) == "" })
}

// newStream opens a stream on a random circuit to a hospital. It moves on to the next circuit after circuitTimeout, and tries a
// circuit that has failed last from then on. It returns nil and no error if the hospital is connected directly, or not at all.
func (o *relayClient) newStream(ctx context.Context, p protocol.Party, id libp2p.ID) (network.Stream, error) {
	conns := o.hospital.Host.Network().ConnsToPeer(o.hospital.members.ids[p])
	if len(conns) == 0 || o.hospital.isDirect(p) {
		return nil, nil
	}

	through := func(c network.Conn) circuit { return circuit{o.hospital.PartyOf(relayOf(c)), p} }
	var quick, slow []network.Conn
	o.mu.Lock()
	for _, i := range rand.Perm(len(conns)) {
		if o.slow[through(conns[i])] {
			slow = append(slow, conns[i])
		} else {
			quick = append(quick, conns[i])
		}
	}
	o.mu.Unlock()

	// Every circuit but the last gets circuitTimeout. The last has no alternative, and gets all the time that the caller allows.
	conns = append(quick, slow...)
	last := len(conns) - 1
	for _, c := range conns[:last] {
		attempt, cancel := context.WithTimeout(ctx, circuitTimeout)
		s, err := streamOn(attempt, c, id)
		cancel()
		if err == nil {
			return s, nil
		}
		o.mu.Lock()
		o.slow[through(c)] = true
		o.mu.Unlock()
	}
	return streamOn(ctx, conns[last], id)
}

// streamOn opens a stream on a given connection and negotiates its protocol. Host.NewStream would choose the connection itself.
func streamOn(ctx context.Context, c network.Conn, id libp2p.ID) (network.Stream, error) {
	s, err := c.NewStream(ctx)
	if err != nil {
		return nil, err
	}

	stop := context.AfterFunc(ctx, func() { _ = s.Reset() })
	if err = s.SetProtocol(id); err == nil {
		err = multistream.SelectProtoOrFail(id, s)
	}

	if !stop() {
		return nil, ctx.Err()
	}
	if err != nil {
		return nil, errors.Join(err, s.Reset())
	}
	return s, nil
}
