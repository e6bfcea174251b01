package joining

import (
	"context"
	"slices"
	"time"

	"consilium/node"
	"consilium/node/invitation"
	"consilium/node/roster"
	"consilium/protocol"
)

// No message withdraws an offer: its proposer merely stops sending it. So a hospital that holds an offer asks now and then whether it
// still stands. Otherwise its operator could confirm a roster that nobody else will, and then take part in no further study.

const offerCheckInterval = 5 * time.Second

// checkOffers drops the withdrawn ones among the offers of connected members, if a check is due.
func (m *Members) checkOffers(ctx context.Context, offers map[protocol.Party]string) {
	if time.Since(m.offersCheckedAt) < offerCheckInterval {
		return
	}

	for party, offer := range offers {
		if err := m.dropIfWithdrawn(ctx, party, offer); err != nil {
			m.Logger.Debug("ask about a proposed roster", "hospital", m.hospital.Name(party), "error", err)
		}
		m.offersCheckedAt = time.Now()
	}
}

// dropIfWithdrawn drops an offer that its proposer no longer makes. One with a consent stays, since consents are final.
func (m *Members) dropIfWithdrawn(ctx context.Context, party protocol.Party, offer string) error {
	r, err := roster.Parse([]byte(offer))
	if err != nil || len(r.Consents) > 0 {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, exchangeTimeout)
	defer cancel()
	stream, err := m.hospital.NewStream(ctx, party, node.JoinProtocol)
	if err != nil {
		return err
	}
	defer stream.Reset()
	defer context.AfterFunc(ctx, func() { _ = stream.Reset() })()

	answer, err := m.request(stream, &invitation.Message{})
	if err != nil || slices.ContainsFunc(answer.Rosters, func(text string) bool { return encodes(text, r) }) {
		return err
	}

	return m.update(func(s *invitation.State) error {
		by := m.hospital.Name(party)
		if s.Offers[by] == offer { // otherwise it was replaced or signed meanwhile
			delete(s.Offers, by)
			if s.Confirmed == r.Hash().String() {
				s.Confirmed = ""
			}
		}
		return nil
	})
}

// encodes reports whether a text is that of a roster, with whichever signatures.
func encodes(text string, r *roster.Roster) bool {
	parsed, err := roster.Parse([]byte(text))
	return err == nil && parsed.Hash() == r.Hash()
}
