package node

import (
	"net/netip"

	"github.com/multiformats/go-multiaddr"

	"consilium/protocol"
)

// BulkFailed reports whether the bulk connection to a member waits for bulkRetry.
func (h *Hospital) BulkFailed(p protocol.Party) bool {
	m := &h.bulk.members[p]
	m.mu.Lock()
	defer m.mu.Unlock()
	return !m.failed.IsZero()
}

// BreakBulk closes the bulk connection that a member has dialled.
func (h *Hospital) BreakBulk(p protocol.Party) error {
	m := &h.bulk.members[p]
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.accepted.Close()
}

// IsDirectTCP reports whether a bulk connection may go to an address, in a home with that setting of proxy.
func IsDirectTCP(address, setting string) (bool, error) {
	proxy, err := newWebProxy(setting)
	return isDirectTCP(multiaddr.StringCast(address), proxy), err
}

// CountAsPublic lets a hospital that does not listen yet punch holes to one loopback address, and to no other address. It returns
// false if hole punching is off.
func (h *Hospital) CountAsPublic(address string) bool {
	if h.holePuncher != nil {
		h.holePuncher.policy.isPublic = func(ip netip.Addr) bool { return ip == netip.MustParseAddr(address) }
	}
	return h.holePuncher != nil
}

var WatchedBy = watchedBy
