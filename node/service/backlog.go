package service

import (
	"cmp"
	"fmt"

	"consilium/node"
	"consilium/node/record"
	"consilium/node/roster"
	"consilium/node/study/noticelog"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// A node whose disk is full keeps running, because `study delete` needs it. It still hears its peers, so that it honours a withdrawal,
// and puts off storing what they say. Until it has caught up it signs no notice and begins no study.

// maxBacklog limits the bytes of notices that wait for the disk. Further ones are refused, and the peers send them again.
const maxBacklog = 64 << 20

// backlog holds the writes that are due, in their order. Each must be safe to repeat after an error. Only the main loop uses it.
type backlog struct {
	hospital *node.Hospital
	writes   []func() error
	bytes    int

	blocked error  // why this hospital cannot sign at present, or nil
	warning string // the same for the operator
}

func (b *backlog) add(write func() error) { b.writes = append(b.writes, write) }

// flush carries out the writes up to the first that fails.
func (b *backlog) flush() error {
	for ; len(b.writes) > 0; b.writes = b.writes[1:] {
		if err := b.writes[0](); err != nil {
			return err
		}
	}
	b.writes = nil
	b.bytes = 0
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
func (b *backlog) openNotices(r *roster.Roster, self protocol.Party) (*noticelog.Log, error) {
	log, err := noticelog.Open(b.hospital.Home, r, self)
	if err != nil {
		return nil, err
	}

	b.add(func() error {
		aside, err := log.Repair()
		if aside != "" {
			b.hospital.Logger.Warn("the notices were damaged and have been repaired; the other members send what is missing", "copy", aside)
		}
		return err
	})
	return log, nil
}

// addNews adds the write of notices that a peer has sent, and flushes the backlog. After an error they stay in it.
func (b *backlog) addNews(news []*proposal.Notice, write func() error) error {
	for _, n := range news {
		b.bytes += len(n.Encode())
	}
	b.add(write)
	return b.flush()
}

// addEvents adds events that a record has not taken yet.
func (b *backlog) addEvents(r *record.Record, events ...record.Event) {
	for _, e := range events {
		b.add(func() error { return r.Append(e) })
	}
}

// unlessBlocked calls sign if nothing blocks this pass of the main loop. A shortage, such as a full disk, blocks the rest of the pass,
// and is no reason to end the node. Any other error is returned.
func (b *backlog) unlessBlocked(sign func() error) error {
	if b.blocked != nil {
		return nil
	}

	err := sign()
	if !isShortage(b.hospital.Home, err) {
		return err
	}
	b.blocked = err
	return nil
}

// reportBlock updates the status's warning about a block, and logs each change of it.
func (b *backlog) reportBlock() {
	warning := ""
	if b.blocked != nil {
		warning = "this hospital signs no decision and begins no study: " + cmp.Or(node.NoRoom(b.hospital.Home, b.blocked), b.blocked.Error())
	}

	switch warning {
	case b.warning:
	case "":
		b.hospital.Logger.Info("this hospital has stored all notices, and takes part again")
	default:
		b.hospital.Logger.Error(warning)
	}
	b.warning = warning
}

// explainNoRoom puts the diagnosis before the error of a disk without room. It returns other errors unchanged.
func explainNoRoom(home string, err error) error {
	if why := node.NoRoom(home, err); why != "" {
		return fmt.Errorf("%s, and try again (%w)", why, err)
	}
	return err
}
