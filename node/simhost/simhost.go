package simhost

import (
	"encoding/binary"
	"fmt"
	"log/slog"
	"net"
	"time"

	"github.com/libp2p/go-libp2p/core/connmgr"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/marcopolo/simnet"
)

// Mbps is a megabit per second.
const Mbps = 1_000_000

// Lost is the delay of a packet that never arrives.
const Lost time.Duration = -1

// NewNetwork returns a network that is not started yet. It calls delay for each packet, concurrently, with the numbers that the
// sender and the recipient have in [Address]. Hosts must not begin to listen on it concurrently.
func NewNetwork(delay func(from, to int) time.Duration) *simnet.Simnet {
	return &simnet.Simnet{
		Logger: slog.New(slog.DiscardHandler),
		LatencyFunc: func(p *simnet.Packet) time.Duration {
			latency := delay(number(p.From), number(p.To))
			if latency == Lost {
				p.To = &net.UDPAddr{} // the network only loses packets without a recipient
				return 0
			}
			return latency
		},
	}
}

// Address returns the multiaddress of host i, from 0.
func Address(i int) string {
	return fmt.Sprintf("/ip4/%s/udp/8000/quic-v1", simnet.IntToPublicIPv4(i))
}

// firstIP is the address of host 0. The hosts' addresses are consecutive up to the first reserved range, millions later.
var firstIP = binary.BigEndian.Uint32(simnet.IntToPublicIPv4(0).To4())

// number is the inverse of [Address]. It returns -1 for an address that is not IPv4.
func number(a net.Addr) int {
	udp, ok := a.(*net.UDPAddr)
	if !ok || udp.IP.To4() == nil {
		return -1
	}
	return int(binary.BigEndian.Uint32(udp.IP.To4()) - firstIP)
}

// Maker returns a function that makes hosts with the given user agent, on lines of that many bits per second in each direction. They
// use QUIC, whose packet connection can be replaced, and no resource manager, whose clock is the real one.
func Maker(on *simnet.Simnet, bitsPerSecond int, agent string) func(crypto.PrivKey, connmgr.ConnectionGater) (host.Host, error) {
	line := simnet.LinkSettings{BitsPerSecond: bitsPerSecond}
	return func(key crypto.PrivKey, gater connmgr.ConnectionGater) (host.Host, error) {
		return newHost(key, gater, agent, &endpoint{on: on, line: line})
	}
}
