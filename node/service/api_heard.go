package service

import (
	"context"
	"net/http"
	"slices"
	"time"

	"consilium/internal/base/clock"
	"consilium/node/study/catalogue"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

const (
	receiptTimeout  = 3 * time.Second // a dead line still counts as connected for longer than that
	receiptInterval = 200 * time.Millisecond
)

// serveHeard reports whether this hospital's no to a study would survive a restore, because another member confirms that it has a copy.
// It also does for a draft, of which no member has anything to hear.
func (s *Service) serveHeard(r *http.Request) (any, error) {
	var no pending
	isDraft := false
	err := s.withStudy(r.Context(), r.PathValue("name"), func(m catalogue.Match) error {
		isDraft = s.draftOf(m.Study.ID) != nil
		if mine := m.Study.Said(m.Self); mine != nil && mine.Stage == proposal.No {
			no.notices = slices.DeleteFunc(s.book.Notices(), func(n *proposal.Notice) bool { return n.Statement != mine })
			no.digest = s.book.Digest()
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return isDraft || len(no.notices) > 0 && s.peers.awaitReceipt(r.Context(), no), nil
}

// awaitReceipt pushes notices to the connected peers once more, and reports whether one acknowledges them in time.
func (x *peers) awaitReceipt(ctx context.Context, p pending) bool {
	connected := x.hospital.Connected()
	if len(connected) == 0 {
		return false
	}

	ctx, cancel := context.WithTimeout(ctx, receiptTimeout)
	defer cancel()
	receipts := make(chan protocol.Party, len(connected))
	for _, party := range connected {
		x.tasks.Go(func() {
			for x.pushOnce(ctx, party, p) != nil { // the peer may lack the proposal until the next exchange
				if !clock.Sleep(ctx, receiptInterval) {
					return
				}
			}
			receipts <- party
		})
	}

	select {
	case <-receipts:
		return true
	case <-ctx.Done():
		return false
	}
}
