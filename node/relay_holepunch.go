package node

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/event"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/protocol/holepunch"
	"github.com/libp2p/go-libp2p/p2p/protocol/identify"
	"github.com/multiformats/go-multiaddr"

	"consilium/internal/base/clock"
	"consilium/protocol"
)

const (
	minPunchBackoff = 5 * time.Second
	maxPunchBackoff = 30 * time.Minute // a NAT that cannot be punched rarely changes
	maxPunches      = 4                // initiated at a time
)

// holePuncher upgrades the circuits between two members without an address to direct QUIC connections, by libp2p's DCUtR protocol.
// Both learn their public address from a relay, exchange it over the circuit, and send packets at the same moment, so that each NAT
// takes the other's for replies. The circuits stay open as the fallback.
type holePuncher struct {
	hospital *Hospital
	policy   *punchPolicy

	mu       sync.Mutex
	observed []multiaddr.Multiaddr // this hospital's public addresses as members see them, the latest first; never emptied
}

// newHolePuncher returns nil if the settings forbid hole punching.
func newHolePuncher(h *Hospital, s Settings, proxy *webProxy) *holePuncher {
	if s.HolePunching != nil && !*s.HolePunching || s.isTCPOnly() || proxy != nil && proxy.exclusive {
		return nil
	}
	return &holePuncher{hospital: h, policy: newPunchPolicy(h.Parties())}
}

// start subscribes to what members observe, and so must precede the first dial.
func (p *holePuncher) start() error {
	h := p.hospital
	identified, err := h.Host.EventBus().Subscribe(new(event.EvtPeerIdentificationCompleted))
	if err != nil {
		return err
	}

	// Until a member sees this hospital at a public address, it neither listens nor answers DCUtR.
	serve := sync.OnceFunc(func() { h.Go(p.serve) })
	h.Go(func() {
		defer identified.Close()
		for {
			select {
			case <-h.ctx.Done():
				return
			case e := <-identified.Out():
				if e := e.(event.EvtPeerIdentificationCompleted); p.observe(e.Conn, e.ObservedAddr) {
					serve()
				}
			}
		}
	})
	h.Go(p.keepObserver)
	h.Go(p.keepAddressCurrent)
	return nil
}

// keepObserver keeps a QUIC connection to a member with an address while another member is relayed. That member, the observer,
// reports this hospital's public UDP address in the identify protocol, as a STUN server would. The connection may not exist by
// itself, because libp2p races QUIC against TCP and keeps only the winner.
func (p *holePuncher) keepObserver() {
	h := p.hospital
	var retry punchBackoff
	for range clock.Ticks(h.ctx, h.Every(time.Second)) {
		observer, address := p.missingObserver()
		if address == nil || !retry.isDue() {
			continue
		}
		if err := h.dialQUIC(h.ctx, observer, address); err != nil {
			h.Logger.Debug("dial a relay by QUIC", "hospital", h.Name(h.PartyOf(observer)), "error", err)
		}
		retry.postpone()
	}
}

// missingObserver returns a random member that is connected by TCP, with its signed QUIC port at the IP address of that connection.
// The address is nil if no observer is needed, or none can be had.
func (p *holePuncher) missingObserver() (observer peer.ID, address multiaddr.Multiaddr) {
	h := p.hospital
	conns := h.Host.Network().Conns()
	observes := func(c network.Conn) bool { return p.canObserve(c) && isQUIC(c.RemoteMultiaddr()) }
	if !slices.ContainsFunc(conns, isRelayed) || slices.ContainsFunc(conns, observes) {
		return "", nil
	}

	for _, i := range rand.Perm(len(conns)) {
		if c := conns[i]; p.canObserve(c) && !h.avoids(h.PartyOf(c.RemotePeer()), transportQUIC) {
			for _, signed := range h.addressesOf(h.PartyOf(c.RemotePeer())) {
				// The signed address may be a DNS name, so the IP address is taken from the connection, and the rest from the signed
				// one.
				if a := slices.Concat(c.RemoteMultiaddr()[:1], signed[1:]); p.policy.allows(a) {
					return c.RemotePeer(), a
				}
			}
		}
	}
	return "", nil
}

// canObserve reports whether a connection leads directly to a member with an address.
func (p *holePuncher) canObserve(c network.Conn) bool {
	party := p.hospital.PartyOf(c.RemotePeer())
	return party != 0 && !isRelayed(c) && p.hospital.hasAddress(party)
}

// observe records the address at which a member sees this end of a connection, and reports whether holes can be punched from it.
// One observer is believed, since there may be only one relay. A false address merely makes the punching fail.
func (p *holePuncher) observe(c network.Conn, address multiaddr.Multiaddr) bool {
	h := p.hospital
	if !p.canObserve(c) || !isQUIC(c.LocalMultiaddr()) || !p.policy.allows(address) {
		return false
	}
	if !slices.ContainsFunc(h.Others(), func(other protocol.Party) bool { return !h.hasAddress(other) }) {
		return false // this hospital dials all others directly
	}

	// The NAT has mapped the socket from which this connection was dialled, so that socket must accept the other side's handshake.
	if local := c.LocalMultiaddr(); !slices.ContainsFunc(h.Host.Network().ListenAddresses(), local.Equal) {
		if err := h.Host.Network().Listen(local); err != nil {
			h.Logger.Debug("listen for hole punching", "error", err)
			return false
		}
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	p.observed = p.policy.choose(append([]multiaddr.Multiaddr{address}, p.observed...))
	return true
}

func (p *holePuncher) ownAddresses() []multiaddr.Multiaddr {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.observed)
}

// serve answers DCUtR until the hospital is closed, and initiates it with the members of higher number, so that only one side does.
func (p *holePuncher) serve() {
	h := p.hospital
	ids := h.Host.(interface{ IDService() identify.IDService }).IDService() // the relay client runs only on a host of newHost
	service, err := holepunch.NewService(punchHost{h.Host, p}, ids, p.ownAddresses)
	if err != nil {
		h.Logger.Warn("hole punching is off", "error", err)
		return
	}
	defer service.Close()

	var all sync.WaitGroup
	turns := NewTurns(maxPunches, dialLease)
	for _, party := range h.Others() {
		if party > h.Self {
			all.Go(func() { p.keepPunching(service, turns, party) })
		}
	}
	all.Wait()
	<-h.ctx.Done()
}

// keepPunching tries for a direct connection whenever a member is connected only through relays, with exponential backoff.
func (p *holePuncher) keepPunching(service *holepunch.Service, turns *Turns, party protocol.Party) {
	h := p.hospital
	var retry punchBackoff
	for range clock.Ticks(h.ctx, h.Every(time.Second)) {
		if !h.IsConnected(party) {
			retry = punchBackoff{} // it may return behind another NAT
			continue
		}
		if h.isDirect(party) || h.hasAddress(party) || h.avoids(party, transportQUIC) || !retry.isDue() {
			continue
		}

		release, ok := turns.Take(h.ctx)
		if !ok {
			return
		}
		if err := service.DirectConnect(h.PeerID(party)); err != nil {
			h.Logger.Debug("punch a hole", "hospital", h.Name(party), "error", err)
		}
		release()
		retry.postpone()
	}
}

// punchBackoff spaces attempts exponentially. A success resets it only by lasting, because some firewalls let a handshake pass and
// cut what follows.
type punchBackoff struct {
	delay time.Duration
	due   time.Time
}

func (b *punchBackoff) isDue() bool { return !time.Now().Before(b.due) }

// postpone doubles the delay after an attempt. It starts again from the minimum if no attempt was needed for maxPunchBackoff.
func (b *punchBackoff) postpone() {
	if time.Since(b.due) > maxPunchBackoff {
		b.delay = 0
	}
	b.delay = min(max(2*b.delay, minPunchBackoff), maxPunchBackoff)
	b.due = time.Now().Add(b.delay)
}

// leaveCircuits moves pubsub to a new direct connection. Other streams are short, and libp2p opens the next ones there by itself,
// but pubsub would keep its one stream for as long as the circuit lasts. A migratingStream replaces one that is reset.
func (h *Hospital) leaveCircuits(direct network.Conn) {
	if isRelayed(direct) || h.PartyOf(direct.RemotePeer()) == 0 {
		return
	}

	circuits := slices.DeleteFunc(h.Host.Network().ConnsToPeer(direct.RemotePeer()), func(c network.Conn) bool { return !isRelayed(c) })
	if len(circuits) > 0 {
		h.Logger.Info(fmt.Sprintf("%s is connected directly now, and no longer through a relay", h.Name(h.PartyOf(direct.RemotePeer()))))
	}
	for _, c := range circuits {
		for _, s := range c.GetStreams() {
			if s.Protocol() == GossipProtocol && s.Stat().Direction == network.DirOutbound {
				h.Go(func() { _ = s.Reset() }) // it may block on a full circuit
			}
		}
	}
}
