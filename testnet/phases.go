package testnet

import "consilium/protocol"

// PhaseCost is the cost of a phase, over all rounds together.
type PhaseCost struct {
	Phase   string  `json:"phase"`   // "done" is between rounds
	Seconds float64 `json:"seconds"` // of a hospital that was there, mean; 0 between rounds
	Bytes   int64   `json:"bytes"`   // sent by a hospital, mean; 0 in mode sim, which has no network
}

// spent is the cost of a phase for all hospitals. The network's lock guards it.
type spent struct {
	seconds float64
	bytes   int64
}

// enterPhase notes that a hospital begins a phase. Done is the time between rounds. The caller holds the network's lock.
func (h *hospital) enterPhase(next protocol.Phase) {
	n, sent := h.network, h.traffic()
	total, now := sent.GossipBytes+sent.StreamBytes, n.now()
	cost := &n.phases[h.phase]
	cost.bytes += max(total-h.counted, 0)
	if h.phase != protocol.Done && !h.away() {
		cost.seconds += now.Sub(h.enteredAt).Seconds()
	}
	h.phase, h.enteredAt, h.counted = next, now, max(total, h.counted)
}

// phaseCosts returns means over the hospitals, for the phases that occurred.
func (n *network) phaseCosts() []PhaseCost {
	costs, hospitals := []PhaseCost{}, len(n.hospitals)-1
	for phase, cost := range n.phases {
		if cost != (spent{}) {
			costs = append(costs,
				PhaseCost{protocol.Phase(phase).String(), cost.seconds / float64(hospitals), cost.bytes / int64(hospitals)})
		}
	}
	return costs
}
