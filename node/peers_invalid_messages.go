package node

import (
	"sync"

	"consilium/protocol"
)

// refusals counts the invalid messages of each peer.
type refusals struct {
	sync.Mutex
	count []int // by party
}

// Refused counts an invalid message from a hospital, or from a stranger if from is 0. Only the first three of each sender are
// logged, so that a malicious peer cannot fill the log.
func (h *Hospital) Refused(from protocol.Party, why string) {
	h.refusals.Lock()
	defer h.refusals.Unlock()
	h.refusals.count[from]++
	if h.refusals.count[from] <= 3 {
		h.Logger.Warn("refused a message", "from", h.Name(from), "why", why)
	}
}

// Refusals returns how many messages of each hospital were refused.
func (h *Hospital) Refusals() map[string]int {
	h.refusals.Lock()
	defer h.refusals.Unlock()
	counts := map[string]int{}
	for party, count := range h.refusals.count {
		if count > 0 && party > 0 {
			counts[h.Name(protocol.Party(party))] = count
		}
	}
	return counts
}
