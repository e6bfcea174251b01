package node_test

import (
	"slices"
	"testing"

	"consilium/internal/test/await"
	"consilium/node"
	"consilium/node/nodetest"
)

func TestStatusDescribesLinks(t *testing.T) {
	for transport, address := range map[string]string{"tcp": "/ip4/127.0.0.1/tcp/0", "quic": "/ip4/127.0.0.1/udp/0/quic-v1"} {
		t.Run(transport, func(t *testing.T) {
			f := nodetest.Honest(t, 3)
			f.Listen = address
			all := behindFirewalls(t, f, 1, nil)

			var s node.Status
			await.Until(t, "both round-trip times are measured", func() bool {
				s = all[1].Status()
				return s.Links["h1"].RTT > 0 && s.Links["h3"].RTT > 0
			})
			for name, via := range map[string][]string{"h1": nil, "h3": {"h1"}} {
				if link := s.Links[name]; link.Transport != transport || !slices.Equal(link.Via, via) {
					t.Errorf("the link to %s is %+v, want %s via %v", name, link, transport, via)
				}
			}
			for _, h := range all {
				if got := s.PeerIDs[h.Name(h.Self)]; got != h.Host.ID().String() {
					t.Errorf("%s has the peer ID %s, and the status says %q", h.Name(h.Self), h.Host.ID(), got)
				}
			}
		})
	}
}
