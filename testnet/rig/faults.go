package rig

import (
	"math/rand/v2"
	"slices"
	"time"

	"consilium/protocol"
	"consilium/protocol/protocoltest"
)

// MessageFaults lists the kinds of fault that affect all outgoing messages of a hospital: slow, lossy, corrupt and duplicate.
type MessageFaults []string

// Apply returns the messages to send in place of data. A nil list changes nothing.
func (m *MessageFaults) Apply(data []byte) [][]byte {
	all := [][]byte{data}
	if m == nil {
		return all
	}

	for _, kind := range *m {
		var next [][]byte
		for _, one := range all {
			next = append(next, messageFaults[kind](one)...)
		}
		all = next
	}
	return all
}

// messageFaults has the implementation of each kind.
var messageFaults = map[string]func(data []byte) [][]byte{
	protocoltest.Slow: func(data []byte) [][]byte {
		<-time.After(slowDelay)
		return [][]byte{data}
	},
	// Slicing from 0 or 1 keeps or loses the message, each with probability ½.
	protocoltest.Lossy: func(data []byte) [][]byte { return [][]byte{data}[rand.IntN(2):] },
	protocoltest.Corrupt: func(data []byte) [][]byte {
		data = slices.Clone(data)
		data[rand.IntN(len(data))] ^= 1
		return [][]byte{data}
	},
	protocoltest.Duplicate: func(data []byte) [][]byte { return [][]byte{data, data, data} },
}

// slowDelay is the delay of each message of a slow hospital.
const slowDelay = 300 * time.Millisecond

// IsMessageFault reports whether a kind of fault may be listed in [MessageFaults].
func IsMessageFault(kind string) bool { return messageFaults[kind] != nil }

// Lie returns what a Byzantine hospital publishes in place of data. lies has the phase from which it tells each kind of lie in the
// round that cfg describes. Gossip carries all versions to every hospital, in no fixed order.
func Lie(data []byte, self protocol.Party, cfg *protocol.Config, lies map[string]protocol.Phase) [][]byte {
	m, err := protocol.DecodeMessage(data)
	if err != nil || cfg.Description.Round != m.Round {
		return [][]byte{data}
	}

	on := func(kind string) bool { phase, ok := lies[kind]; return ok && m.Slot.Phase >= phase }
	switch {
	case on(protocoltest.LeaveOut):
		victim := protocoltest.Victim(self, cfg.Description.Thresholds.Parties)
		return [][]byte{protocol.WithoutHospital(m, cfg.Description, cfg.Signer, victim).Encode()}
	case on(protocoltest.Malformed):
		// A validly signed copy with one corrupted field precedes the true message.
		if list := protocol.Corruptions(m); len(list) > 0 {
			return [][]byte{protocol.Resigned(m, list[rand.IntN(len(list))], cfg.Description, cfg.Signer).Encode(), data}
		}
	case on(protocoltest.Equivocate):
		if other, ok := protocol.Forge(m, cfg.Description, cfg.Signer, rand.Uint64(), protocol.Hash{}); ok {
			return [][]byte{data, other.Encode()}
		}
	}
	return [][]byte{data}
}
