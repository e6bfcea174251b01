package node

import (
	"errors"
	"net"
	"strings"
	"syscall"
	"testing"

	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	"github.com/multiformats/go-multiaddr"
)

// TestDiagnosisOfDNSFailure: a name without an address has three possible causes, and a different person can help with each.
func TestDiagnosisOfDNSFailure(t *testing.T) {
	real := lookupHost
	defer func() { lookupHost = real }()
	address := []multiaddr.Multiaddr{multiaddr.StringCast("/dns4/node.bern.example/tcp/4001")}
	for _, c := range []struct {
		answer error
		want   string
	}{
		{&net.DNSError{Err: "no such host", IsNotFound: true}, "name node.bern.example not found"},
		{&net.DNSError{Err: "i/o timeout", IsTimeout: true, IsTemporary: true}, "this machine's name server does not answer"},
		{&net.DNSError{Err: "server misbehaving", IsTemporary: true}, "this machine's name server does not answer"},
		{nil, "no answer at node.bern.example:4001; a firewall"},
	} {
		lookupHost = func(name string) error {
			if name != "node.bern.example" {
				t.Errorf("it looks up %q", name)
			}
			return c.answer
		}
		if got := explain(address, errors.New("all dials failed"), nil); !strings.Contains(got, c.want) {
			t.Errorf("%v: %q, want %q", c.answer, got, c.want)
		}
	}
}

// TestDiagnosisNamesResolvedAddress: some name servers answer for every name, or differently inside a network. So people read which name has
// the address.
func TestDiagnosisNamesResolvedAddress(t *testing.T) {
	failed := swarm.TransportError{Address: multiaddr.StringCast("/ip4/127.9.9.9/tcp/4001"), Cause: syscall.ECONNREFUSED}
	address := []multiaddr.Multiaddr{multiaddr.StringCast("/dns4/node.bern.example/tcp/4001")}
	got := explain(address, &swarm.DialError{DialErrors: []swarm.TransportError{failed}}, nil)
	for _, want := range []string{"connection refused at 127.9.9.9:4001", "finds that address for node.bern.example"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q does not say %q", got, want)
		}
	}
}
