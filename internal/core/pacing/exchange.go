package pacing

import (
	"time"

	"consilium/protocol"
)

const (
	// CatchUpTicks is how long a hospital tries to finish a round that a quorum has left, before it fetches the next state instead.
	CatchUpTicks = 50
	// MaxExchanges is how many exchanges a hospital initiates at a time. More would all fetch the same messages.
	MaxExchanges = 4

	idleTicks        = 10               // without a new message before an exchange is started
	maxIdleTicks     = 50               // the same in the largest federations: half of the default deadlines
	exchangeInterval = 10 * time.Second // between exchanges while messages keep arriving
)

// Scale returns the factor by which a federation of that size stretches the intervals of its periodic tasks.
func Scale(parties int) int { return 1 + parties/20 }

// Stored records that the round has logged something new, which ends a silence.
func (p *Pacer) Stored() { p.quietTicks = 0 }

// ExchangeDue counts ticks that have passed, and reports whether to run anti-entropy now. Both intervals grow with the federation: its
// rounds take longer, and more hospitals owe messages meanwhile, so that exchanges would slow a round further.
func (p *Pacer) ExchangeDue(ticks int, now time.Duration) bool {
	scale := Scale(len(p.others) + 1)
	p.quietTicks += ticks
	if p.quietTicks >= min(scale*idleTicks, maxIdleTicks) {
		p.quietTicks = 0
	} else if now < p.nextExchange {
		return false
	}

	p.nextExchange = now + time.Duration(scale)*exchangeInterval
	return true
}

// Partners returns the hospitals with which to run anti-entropy: a random one of those connected, and those that owe the round a message.
// The round may be nil. draw returns a uniform number below its argument.
func Partners(r *protocol.Round, connected []protocol.Party, draw func(int) int) []protocol.Party {
	if len(connected) == 0 {
		return nil
	}

	random := connected[draw(len(connected))]
	if r == nil {
		return []protocol.Party{random}
	}
	owing := r.Owing().And(protocol.NewSet(connected...)).Minus(protocol.NewSet(random))
	return append([]protocol.Party{random}, owing.Parties()...)
}
