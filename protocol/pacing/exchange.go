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
	restTicks        = 600              // without a new message, after which only exchangeInterval applies
	exchangeInterval = 10 * time.Second // between exchanges while messages keep arriving
)

// Scale returns the factor by which a federation of that size stretches the intervals of its periodic tasks.
func Scale(parties int) int { return 1 + parties/20 }

// Stored takes note of what the round has logged, which usually ends a silence.
//
// A dishonest member could withhold a message from one hospital, and keep sending it others, so that no exchange would bring that message
// before the hospital is too late for the sum. A silence therefore continues through consecutive messages of one sender, and through
// those of later views, which a single member can provoke without end.
func (p *Pacer) Stored(records []protocol.Record) {
	for _, record := range records {
		p.unchangedTicks = 0
		if m := record.Message; m != nil && m.From != p.lastSender && m.Slot.View == 0 {
			p.lastSender = m.From
			p.quietTicks = 0
		}
	}
}

// ExchangeDue counts ticks that have passed, and reports whether to run anti-entropy now. Both intervals grow with the federation: its
// rounds take longer, and more hospitals owe messages meanwhile, so that exchanges would slow a round further.
func (p *Pacer) ExchangeDue(ticks int, now time.Duration) bool {
	scale := Scale(len(p.others) + 1)
	p.quietTicks += ticks
	p.unchangedTicks += ticks
	if p.quietTicks >= min(scale*idleTicks, maxIdleTicks) && p.unchangedTicks <= restTicks {
		p.quietTicks = 0
	} else if now < p.nextExchange {
		return false
	}

	p.nextExchange = now + time.Duration(scale)*exchangeInterval
	return true
}

// Reminders counts ticks that have passed, and returns the dealers with which to run anti-entropy now, because they may not have heard of
// a complaint: see [protocol.Round.Unanswered]. The round may be nil.
func (p *Pacer) Reminders(r *protocol.Round, ticks int) protocol.Set {
	if r == nil {
		return protocol.Set{}
	}

	dealers := r.Unanswered()
	p.unansweredTicks += ticks
	if dealers.Len() > 0 && p.unansweredTicks < int(r.Described().Deadlines.View/4) {
		return protocol.Set{}
	}

	p.unansweredTicks = 0
	return dealers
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
