package node

import "net/netip"

// CountAsPublic lets a hospital that does not listen yet punch holes to one loopback address, and to no other address. It returns
// false if hole punching is off.
func (h *Hospital) CountAsPublic(address string) bool {
	if h.holePuncher != nil {
		h.holePuncher.policy.isPublic = func(ip netip.Addr) bool { return ip == netip.MustParseAddr(address) }
	}
	return h.holePuncher != nil
}
