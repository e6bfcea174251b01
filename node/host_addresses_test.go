package node

import (
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	"github.com/multiformats/go-multiaddr"
)

func TestTCPWaitsOnlyWhereQUICCanBeDialled(t *testing.T) {
	g := &rosterGater{quicHeadStart: func() time.Duration { return time.Second }}
	tcp := multiaddr.StringCast("/ip4/10.0.0.1/tcp/1")
	quic := multiaddr.StringCast("/ip4/10.0.0.1/udp/1/quic-v1")

	both := g.rankDials([]multiaddr.Multiaddr{tcp, quic})
	if !both[0].Addr.Equal(quic) || both[0].Delay != 0 || both[1].Delay != time.Second+swarm.PrivateTCPDelay {
		t.Errorf("the dials are %v, want QUIC at once and TCP a second later", both)
	}
	if alone := g.rankDials([]multiaddr.Multiaddr{tcp}); alone[0].Delay != 0 {
		t.Errorf("TCP alone waits for %v", alone[0].Delay)
	}
}
