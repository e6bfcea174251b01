package roster

import (
	"slices"
	"strings"

	"github.com/multiformats/go-multiaddr"
)

// AddressesOverlap reports whether two lists of multiaddresses name the same host and port. A node uses one port for TCP and QUIC, so the
// transport does not matter. Two names of one machine are not detected. It keeps a member from taking another's address by mistake.
func AddressesOverlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(x string) bool {
		at := endpoint(x)
		return at != "" && slices.ContainsFunc(b, func(y string) bool { return endpoint(y) == at })
	})
}

// endpoint returns the host and port of a multiaddress in a canonical form, or "".
func endpoint(address string) string {
	a, err := multiaddr.NewMultiaddr(address)
	if err != nil || len(a) < 2 {
		return ""
	}
	// The first two components are the host and the port. A DNS name is the same in any case, and with a final dot.
	return strings.ToLower(strings.TrimSuffix(a[0].Value(), ".")) + " " + a[1].Value()
}
