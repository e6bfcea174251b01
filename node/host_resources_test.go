package node

import (
	"context"
	"crypto/rand"
	"fmt"
	"testing"

	"consilium/internal/test/require"

	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"

	"consilium/protocol"
)

// guardOf returns a guard for a roster of one member.
func guardOf(t *testing.T) (*resourceGuard, peer.ID) {
	t.Helper()
	_, key, err := crypto.GenerateEd25519Key(rand.Reader)
	require.NoError(t, err)
	id, err := peer.IDFromPublicKey(key)
	require.NoError(t, err)
	g, err := newResourceGuard(&rosterGater{members: &members{parties: map[peer.ID]protocol.Party{id: 1}}}, false)
	require.NoError(t, err)
	t.Cleanup(func() { g.Close() })
	return g, id
}

// names resolves every name to one address.
type names struct{ address string }

func (n *names) ResolveDNSAddr(context.Context, peer.ID, multiaddr.Multiaddr, int, int) ([]multiaddr.Multiaddr, error) {
	return []multiaddr.Multiaddr{multiaddr.StringCast(n.address)}, nil
}

func (n *names) ResolveDNSComponent(context.Context, multiaddr.Multiaddr, int) ([]multiaddr.Multiaddr, error) {
	return []multiaddr.Multiaddr{multiaddr.StringCast(n.address)}, nil
}

// TestAllowListFollowsDNS: a hospital's name is looked up again at each dial. After a move its connections have their own places at
// the new address.
func TestAllowListFollowsDNS(t *testing.T) {
	g, member := guardOf(t)
	dns := &names{}
	h, err := libp2p.New(libp2p.NoListenAddrs, libp2p.DisableMetrics(),
		libp2p.ConnectionGater(g), libp2p.ResourceManager(g), libp2p.MultiaddrResolver(dns))
	require.NoError(t, err)
	defer h.Close()
	for i, name := range []string{"/dns4/a.example/tcp/1", "/dns4/a.example/tcp/1", "/dns6/a.example/tcp/1", "/dnsaddr/a.example"} {
		ip := fmt.Sprintf("/ip4/127.0.1.%d", i+1)
		dns.address = ip + "/tcp/1"
		if g.allowlist.Allowed(multiaddr.StringCast(ip)) {
			t.Fatalf("%s is known before %s was dialled", ip, name)
		}
		_ = h.Connect(t.Context(), peer.AddrInfo{ID: member, Addrs: []multiaddr.Multiaddr{multiaddr.StringCast(name)}}) // no answer
		if !g.allowlist.Allowed(multiaddr.StringCast(ip)) {
			t.Errorf("%s is not known after %s was dialled", ip, name)
		}
	}
}

// TestAllowListIsBoundedPerMember: a member may announce any number of addresses, and only the last ones count.
func TestAllowListIsBoundedPerMember(t *testing.T) {
	g, member := guardOf(t)
	address := func(i int) multiaddr.Multiaddr { return multiaddr.StringCast(fmt.Sprintf("/ip4/10.0.0.%d/tcp/1", i)) }
	for i := range 3 * maxMemberAddresses {
		g.InterceptAddrDial(member, address(i))
	}
	g.InterceptAddrDial("a stranger", address(100))
	for i := range 101 {
		if known := g.allowlist.Allowed(address(i)); known != (i >= 2*maxMemberAddresses && i < 3*maxMemberAddresses) {
			t.Errorf("%v: %v", address(i), known)
		}
	}
}

// TestAllowListLearnsSourceAddresses: a member may call from an address that the roster does not have. The guard remembers that
// address, but not a stranger's.
func TestAllowListLearnsSourceAddresses(t *testing.T) {
	g, member := guardOf(t)
	for id, welcome := range map[peer.ID]bool{member: true, "a stranger": false} {
		c := &caller{from: fmt.Sprintf("/ip4/10.0.0.%d/tcp/5000", len(id))}
		if g.InterceptSecured(network.DirInbound, id, c) != welcome || g.allowlist.Allowed(c.RemoteMultiaddr()) != welcome {
			t.Errorf("%q: should be %v", id, welcome)
		}
	}
}

// caller is a TCP connection from any address.
type caller struct {
	manet.Conn
	from   string
	closed bool
}

func (c *caller) RemoteMultiaddr() multiaddr.Multiaddr { return multiaddr.StringCast(c.from) }
func (c *caller) Close() error                         { c.closed = true; return nil }

func TestHandshakeFloodEvictsItself(t *testing.T) {
	g, member := guardOf(t)
	call := func(from string) (*caller, network.ConnManagementScope) {
		c := &caller{from: from}
		scope, err := g.OpenConnection(network.DirInbound, true, c.RemoteMultiaddr())
		require.NoError(t, err)
		return c, g.trackHandshake(c, scope)
	}
	g.InterceptAddrDial(member, multiaddr.StringCast("/ip4/10.0.0.1/tcp/1"))
	known, _ := call("/ip4/10.0.0.1/tcp/5000")
	early, _ := call("/ip4/10.0.0.2/tcp/5000") // a stranger, or a member for which the roster has another address
	through, scope := call("/ip4/10.0.0.3/tcp/5000")
	require.NoError(t, scope.SetPeer(member))
	var flood []*caller
	for i := range 3 * g.others.limit {
		from := "/ip4/10.0.0.3/tcp/%d"
		if i%2 == 0 {
			from = "/ip6/2001:db8::%x/tcp/1" // one customer can have any number of addresses
		}
		c, _ := call(fmt.Sprintf(from, i+1))
		flood = append(flood, c)
	}
	late, _ := call("/ip4/10.0.0.4/tcp/5000")
	for name, c := range map[string]*caller{
		"a member's address": known, "another address": early, "one after the flood": late,
		"a member that has shown its key": through, "the last of the flood": flood[len(flood)-1],
	} {
		if c.closed {
			t.Errorf("%s: closed", name)
		}
	}
	open := 0
	for _, c := range flood {
		if !c.closed {
			open++
		}
	}
	if open != g.others.limit-2 {
		t.Errorf("%d of the flood are open, of %d places", open, g.others.limit)
	}
	// A caller with many addresses takes no place of a member's address.
	for i := range 2 * g.others.limit {
		call(fmt.Sprintf("/ip4/11.0.%d.%d/tcp/1", i/256, i%256))
	}
	if known.closed {
		t.Error("a flood from many addresses reaches the places of members")
	}
}

// TestFailedHandshakesLeaveThePool: a failed handshake returns its place.
func TestFailedHandshakesLeaveThePool(t *testing.T) {
	g, _ := guardOf(t)
	c := &caller{from: "/ip4/10.0.0.1/tcp/1"}
	for range 2 * g.others.limit {
		scope, err := g.OpenConnection(network.DirInbound, true, c.RemoteMultiaddr())
		require.NoError(t, err)
		g.trackHandshake(c, scope).Done()
	}
	if c.closed || g.others.count != 0 || len(g.others.from) != 0 {
		t.Errorf("%+v is left", g.others)
	}
}

// TestQUICDoesNotCloseTCP: as many QUIC handshakes as libp2p accepts leave TCP open. Those from strangers' addresses also leave
// QUIC open for members.
func TestQUICDoesNotCloseTCP(t *testing.T) {
	g, member := guardOf(t)
	known := multiaddr.StringCast("/ip4/10.0.0.1/udp/1/quic-v1")
	other := multiaddr.StringCast("/ip4/10.0.0.2/udp/1/quic-v1")
	g.InterceptAddrDial(member, known)
	fill := func(from multiaddr.Multiaddr) (n int) {
		for {
			if _, err := g.OpenConnection(network.DirInbound, false, from); err != nil {
				return n
			}
			n++
		}
	}
	if n := fill(other); n == 0 || n > 10000 {
		t.Errorf("a stranger begins %d handshakes", n)
	}
	if n := fill(known); n == 0 || n > 10000 {
		t.Errorf("from a member's address %d handshakes begin after that", n)
	}
	for _, d := range []network.Direction{network.DirInbound, network.DirOutbound} {
		if _, err := g.OpenConnection(d, true, multiaddr.StringCast("/ip4/10.0.0.1/tcp/1")); err != nil {
			t.Errorf("TCP is closed: %v", err)
		}
	}
}
