package node

import (
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-yamux/v5"
	"github.com/multiformats/go-multiaddr"
	"github.com/quic-go/quic-go"

	"consilium/internal/base/words"
)

// Link describes the connection with another hospital.
type Link struct {
	Since     time.Time `json:"since"`           // when the oldest open connection was made
	Via       []string  `json:"via,omitempty"`   // the members that relay it; empty if there is a direct connection
	Proxy     bool      `json:"proxy,omitempty"` // this hospital has dialled it through its web proxy
	Sent      int64     `json:"sent"`            // bytes since this node started, without encryption
	Transport string    `json:"transport"`       // "quic" or "tcp"; of a relayed link, as far as the relay
	RTT       float64   `json:"rtt_ms"`          // smoothed round-trip time from end to end, in milliseconds; 0 until it is measured

	// BulkTransport is the transport over which large parts come from that hospital now. It differs from Transport while a TCP
	// connection for them is open beside QUIC.
	BulkTransport string `json:"bulk_transport"`
}

// links returns the link to each connected hospital, by name.
func (h *Hospital) links() map[string]Link {
	all := map[string]Link{}
	for _, party := range h.Connected() {
		conns := h.Host.Network().ConnsToPeer(h.PeerID(party))
		if len(conns) > 0 { // the last one may have closed meanwhile
			link := h.describeLink(conns)
			link.Sent = h.SentTo(party)
			link.BulkTransport = link.Transport
			if h.bulk.current(party) != nil {
				link.BulkTransport = transportTCP.String()
			}
			all[h.Name(party)] = link
		}
	}
	return all
}

// describeLink summarises the connections to one hospital, of which there is at least one.
func (h *Hospital) describeLink(conns []network.Conn) Link {
	oldest := slices.MinFunc(conns, func(a, b network.Conn) int { return a.Stat().Opened.Compare(b.Stat().Opened) })
	link := Link{Since: oldest.Stat().Opened.UTC()}

	// Circuits carry no new streams while there is a direct connection.
	if direct := slices.DeleteFunc(slices.Clone(conns), isRelayed); len(direct) > 0 {
		conns = direct
	}
	for _, c := range conns {
		// tunnelled is the mark that proxyTransport puts on its connections. Only a direct link is reported as proxied.
		link.Proxy = link.Proxy || !isRelayed(c) && c.Stat().Extra[tunnelled{}] != nil
		if isRelayed(c) {
			link.Via = words.Add(link.Via, h.Name(h.PartyOf(relayOf(c))))
		}
	}
	slices.Sort(link.Via)

	used := busiest(conns)
	link.Transport = transportOf(used.RemoteMultiaddr()).String()
	link.RTT = float64(roundTripTime(used).Microseconds()) / 1000
	return link
}

// peerIDs returns the libp2p peer ID of every member, by name.
func (h *Hospital) peerIDs() map[string]string {
	all := make(map[string]string, h.Parties())
	for id, party := range h.members.parties {
		all[h.Name(party)] = id.String()
	}
	return all
}

// roundTripTime returns the estimate that a connection keeps for its own flow control, so the status costs no traffic. Yamux, which
// multiplexes TCP connections and circuits, renews it every 30 seconds.
func roundTripTime(c network.Conn) time.Duration {
	if conn := (*quic.Conn)(nil); c.As(&conn) {
		return conn.ConnectionStats().SmoothedRTT
	}
	if session := (*yamux.Session)(nil); c.As(&session) {
		return session.RTT()
	}
	return 0
}

func isQUIC(a multiaddr.Multiaddr) bool {
	_, err := a.ValueForProtocol(multiaddr.P_QUIC_V1)
	return err == nil
}
