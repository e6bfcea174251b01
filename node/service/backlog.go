package service

import (
	"cmp"
	"errors"
	"fmt"

	"consilium/internal/base/words"
	"consilium/internal/core/books"
	"consilium/node"
	"consilium/node/internal/recorder"
	"consilium/node/proposal"
	"consilium/node/roster"
	"consilium/protocol"
)

// A node whose disk is full keeps running, because `study delete` needs it. It still hears its peers, so that it honours a withdrawal,
// and puts off storing what they say. Until it has caught up it signs no notice and begins no study.

// maxBacklog limits the bytes of notices that wait for the disk. Further ones are refused, and the peers send them again.
const maxBacklog = 64 << 20

// backlog holds the writes that are due, in their order. Each must be safe to repeat after an error.
type backlog struct {
	writes []func() error
	bytes  int
}

func (b *backlog) add(write func() error) { b.writes = append(b.writes, write) }

// flush carries out the writes up to the first that fails.
func (b *backlog) flush() error {
	for ; len(b.writes) > 0; b.writes = b.writes[1:] {
		if err := b.writes[0](); err != nil {
			return err
		}
	}
	*b = backlog{}
	return nil
}

// checkLimit returns the disk's error if the backlog takes no more notices.
func (b *backlog) checkLimit() error {
	if b.bytes < maxBacklog {
		return nil
	}
	return b.flush()
}

// openNotices opens the notices of a settled roster, and schedules their repair.
func (s *Service) openNotices(r *roster.Roster, self protocol.Party) (*books.Log, error) {
	log, err := books.Open(s.hospital.Home, r, self)
	if err != nil {
		return nil, err
	}

	s.backlog.add(func() error {
		aside, err := log.Repair()
		if aside != "" {
			s.hospital.Logger.Warn("the notices were damaged and have been repaired; the other members send what is missing", "copy", aside)
		}
		return err
	})
	return log, nil
}

// storeNews stores the new notices that a peer has sent for an epoch. After an error they stay in the backlog.
func (s *Service) storeNews(log *books.Log, self protocol.Party, news []*proposal.Notice) error {
	for _, n := range news {
		s.backlog.bytes += len(n.Encode())
	}

	s.backlog.add(func() error {
		if err := s.chargeFromNotices(log.Book, self, news); err != nil {
			return err
		}
		for _, n := range news {
			if log != s.notices || !s.book.Holds(n) { // its epoch is closed, or its study has been replaced meanwhile
				continue
			}
			if err := s.recordNews(n); err != nil {
				return err
			}
		}
		return log.Append(news...)
	})
	return s.backlog.flush()
}

// recordLater adds the steps that a study could not record to the backlog, given its error. It runs in the study's goroutine, whose
// calls the main loop serves even while it suspends the study.
func (s *Service) recordLater(err error) {
	if unwritten, ok := errors.AsType[*recorder.UnwrittenError](err); ok {
		s.calls <- func() {
			for _, e := range unwritten.Events {
				s.backlog.add(func() error { return s.record.Append(e) })
			}
		}
	}
}

// catchUp returns nil once the home has all that this hospital must know before it signs a notice or begins a study.
func (s *Service) catchUp() error {
	if err := s.backlog.flush(); err != nil || !s.notices.IsIncomplete() {
		return err
	}

	// A lost notice may have reached a single peer, so a quorum of answers would not do.
	if silent := protocol.NewSet(s.hospital.Others()...).Minus(s.peers.presence.everSynced()); silent.Len() > 0 {
		return fmt.Errorf("damage to the notices may have cost one of this hospital's decisions, so it waits for the copies of %s. "+
			"If a member will never return, remove %s and restart the node",
			words.And(s.hospital.Roster.Names(silent.Parties())), s.notices.Mark())
	}
	return s.notices.Complete()
}

// unlessBlocked calls sign if nothing blocks this pass of the main loop. A disk without room blocks the rest of the pass, and is no
// reason to end the node. Any other error is returned.
func (s *Service) unlessBlocked(sign func() error) error {
	if s.blocked != nil {
		return nil
	}

	err := sign()
	if node.NoRoom(s.hospital.Home, err) == "" {
		return err
	}
	s.blocked = err
	return nil
}

// reportBlock updates the status's warning about a block, and logs each change of it.
func (s *Service) reportBlock() {
	warning := ""
	if s.blocked != nil {
		warning = "this hospital signs no decision and begins no study: " + cmp.Or(node.NoRoom(s.hospital.Home, s.blocked), s.blocked.Error())
	}

	switch warning {
	case s.blockWarning:
	case "":
		s.hospital.Logger.Info("this hospital has stored all notices, and takes part again")
	default:
		s.hospital.Logger.Error(warning)
	}
	s.blockWarning = warning
}

// explainNoRoom puts the diagnosis before the error of a disk without room. It returns other errors unchanged.
func (s *Service) explainNoRoom(err error) error {
	if why := node.NoRoom(s.hospital.Home, err); why != "" {
		return fmt.Errorf("%s, and try again (%w)", why, err)
	}
	return err
}
