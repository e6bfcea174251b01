package node

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	"github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
	"golang.org/x/time/rate"

	"consilium/protocol"
)

const (
	maxPunchAddresses = 3                // of one attempt
	punchBurst        = 3                // attempts with one member, as many as one run of DCUtR makes
	punchInterval     = 20 * time.Second // between further ones
)

// punchPolicy limits what a member can make this node dial by DCUtR, whose messages may name any address.
type punchPolicy struct {
	isPublic func(netip.Addr) bool // tests replace it
	limiters []*rate.Limiter       // by party
}

// testInternet is a range of addresses that stands in for the public ones. Only the linker sets it, for testnet/cases/hole-punching.
var testInternet string

func newPunchPolicy(parties int) *punchPolicy {
	p := &punchPolicy{isPublic: isPublicUnicast}
	if testInternet != "" {
		p.isPublic = netip.MustParsePrefix(testInternet).Contains
	}

	for range parties + 1 {
		p.limiters = append(p.limiters, rate.NewLimiter(rate.Every(punchInterval), punchBurst))
	}
	return p
}

// globalUnicast6 excludes the prefixes of NAT64, which libp2p counts as public although they can lead into a private network.
var globalUnicast6 = netip.MustParsePrefix("2000::/3")

func isPublicUnicast(ip netip.Addr) bool {
	a, err := manet.FromIP(ip.AsSlice())
	return err == nil && manet.IsPublicAddr(a) && ip.IsGlobalUnicast() && (ip.Is4() || globalUnicast6.Contains(ip))
}

// allows reports whether an address is QUIC at a public IP address. TCP would need the reuse of ports, which this host turns off.
func (p *punchPolicy) allows(a multiaddr.Multiaddr) bool {
	if len(a) != 3 || a[1].Code() != multiaddr.P_UDP || a[2].Code() != multiaddr.P_QUIC_V1 || a[1].Value() == "0" {
		return false
	}
	if kind := a[0].Code(); kind != multiaddr.P_IP4 && kind != multiaddr.P_IP6 {
		return false
	}
	ip, _ := netip.AddrFromSlice(a[0].RawValue())
	return p.isPublic(ip)
}

// choose returns the first few distinct addresses that the policy allows.
func (p *punchPolicy) choose(addresses []multiaddr.Multiaddr) (chosen []multiaddr.Multiaddr) {
	for _, a := range addresses {
		if len(chosen) < maxPunchAddresses && p.allows(a) && !slices.ContainsFunc(chosen, a.Equal) {
			chosen = append(chosen, a)
		}
	}
	return chosen
}

// admit returns the addresses to dial in one attempt with a member, or none if it has had too many attempts.
func (p *punchPolicy) admit(party protocol.Party, addresses []multiaddr.Multiaddr) []multiaddr.Multiaddr {
	if chosen := p.choose(addresses); party != 0 && len(chosen) > 0 && p.limiters[party].Allow() {
		return chosen
	}
	return nil
}

// punchHost is the host as libp2p's DCUtR service sees it. It applies the punchPolicy, and hides that circuitTransport makes every
// circuit look inbound: the service would initiate at both ends, and answer at neither.
type punchHost struct {
	host.Host
	puncher *holePuncher
}

// Connect dials the admitted addresses in parallel, and returns when one handshake has proved the member's key.
func (p punchHost) Connect(ctx context.Context, to peer.AddrInfo) error {
	h := p.puncher.hospital
	addresses := p.puncher.policy.admit(h.PartyOf(to.ID), to.Addrs)
	errs := []error{errors.New("no address that may be dialled has answered")}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(h.ctx, cancel)()
	results := make(chan error, len(addresses))
	for _, a := range addresses {
		go func() {
			err := h.dialQUIC(ctx, to.ID, a)
			if err == nil {
				cancel()
			}
			results <- err
		}()
	}

	for range addresses {
		errs = append(errs, <-results)
	}
	if slices.Contains(errs, nil) {
		return nil
	}
	return errors.Join(errs...)
}

// dialQUIC adds a connection to a member at exactly one address. It goes past the swarm, which would not dial a connected peer, or
// would store the address unverified and also dial all others that the member has ever claimed.
func (h *Hospital) dialQUIC(ctx context.Context, to peer.ID, a multiaddr.Multiaddr) error {
	conn, err := h.Host.Network().(*swarm.Swarm).TransportForDialing(a).Dial(ctx, a, to)
	if err != nil {
		return err
	}
	return h.relayClient.circuits.adopt(h.ctx, conn)
}

// Network withholds the notifications of new circuits, so that only keepPunching initiates.
func (p punchHost) Network() network.Network { return unwatchedNetwork{p.Host.Network()} }

type unwatchedNetwork struct{ network.Network }

func (unwatchedNetwork) Notify(network.Notifiee) {}

// SetStreamHandler presents every stream as if this hospital had dialled its connection, since DCUtR answers only on outbound ones.
func (p punchHost) SetStreamHandler(id libp2p.ID, handle network.StreamHandler) {
	p.Host.SetStreamHandler(id, func(s network.Stream) { handle(responderStream{s}) })
}

type responderStream struct{ network.Stream }

func (s responderStream) Conn() network.Conn { return responderConn{s.Stream.Conn()} }

type responderConn struct{ network.Conn }

func (c responderConn) Stat() network.ConnStats {
	stat := c.Conn.Stat()
	stat.Direction = network.DirOutbound
	return stat
}
