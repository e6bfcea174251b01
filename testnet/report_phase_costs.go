package testnet

import (
	"consilium/protocol"
	"consilium/testnet/htmlreport"
)

// phaseCost is the cost of a phase for all hospitals. The network's lock guards it.
type phaseCost struct {
	seconds float64
	bytes   int64
}

// enterPhase charges the time and bytes since the last call to the hospital's present phase, and begins the next. Done stands for the pause
// between rounds, whose bytes count and whose time does not; nor does the time of an absence. h.attributedBytes is the traffic that has
// been charged so far, and never decreases. The caller holds the network's lock.
func (h *hospital) enterPhase(next protocol.Phase) {
	n := h.network
	sent := h.traffic()
	total := sent.GossipBytes + sent.StreamBytes
	now := n.now()
	cost := &n.phases[h.phase]
	cost.bytes += max(total-h.attributedBytes, 0)
	if h.phase != protocol.Done && !h.isAbsent() {
		cost.seconds += now.Sub(h.enteredAt).Seconds()
	}
	h.phase = next
	h.enteredAt = now
	h.attributedBytes = max(total, h.attributedBytes)
}

// phaseCosts returns means over the hospitals, for the phases that occurred.
func (n *network) phaseCosts() []htmlreport.PhaseCost {
	costs := []htmlreport.PhaseCost{}
	hospitals := len(n.hospitals) - 1
	for phase, cost := range n.phases {
		if cost != (phaseCost{}) {
			costs = append(costs, htmlreport.PhaseCost{
				Phase: protocol.Phase(phase).String(), Seconds: cost.seconds / float64(hospitals), Bytes: cost.bytes / int64(hospitals),
			})
		}
	}
	return costs
}
