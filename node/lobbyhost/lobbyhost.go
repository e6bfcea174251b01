// Package lobbyhost lets a test put the host of a node.Lobby on a simulated network, as node.Options.NewHost does for a member's host.
package lobbyhost

import (
	"sync/atomic"

	"github.com/libp2p/go-libp2p/core/connmgr"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/host"
)

// Maker makes the host of a lobby for the hospital of that name.
type Maker func(hospital string, key crypto.PrivKey, gater connmgr.ConnectionGater) (host.Host, error)

var simulated atomic.Pointer[Maker]

// Simulate makes every lobby of this process get its host from maker, until undo is called. So none can dial a simulated address on the
// real network.
func Simulate(maker Maker) (undo func()) {
	simulated.Store(&maker)
	return func() { simulated.Store(nil) }
}

// Simulated returns the Maker of [Simulate], which is nil outside tests.
func Simulated() Maker {
	if maker := simulated.Load(); maker != nil {
		return *maker
	}
	return nil
}
