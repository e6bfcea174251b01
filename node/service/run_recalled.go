package service

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"time"

	"consilium/internal/base/durable"
	"consilium/internal/base/panics"
	"consilium/node/budget"
	"consilium/node/study/proposal"
	"consilium/node/tables/binding"
	"consilium/protocol"
)

// maxInquiryPause is the longest wait before the same members are asked again for a binding.
const maxInquiryPause = time.Hour

// recalledStudies resolves the doubts about the private studies that a restored home has charged in full. Only the main loop uses it.
type recalledStudies struct {
	inquiries map[string]*inquiry // by the ID of the study
	isCurrent bool                // no notice has recalled a study since the ledger was read
	closed    int                 // studies at that time; a running one may have recalled itself
}

// inquiry is the state of the doubts about one study, during this run of the node.
type inquiry struct {
	budget.Doubt // that is left

	isAsking bool
	asked    protocol.Set // last time
	pause    time.Duration
	next     time.Time
}

// inquire does what is due. After an error the next pass tries again, and meanwhile the study costs more, never less.
func (x *recalledStudies) inquire(ctx context.Context, s *Service) {
	err := x.refresh(s)
	if len(x.inquiries) == 0 {
		return
	}

	for _, e := range s.epochs() {
		for _, p := range e.book.Studies() {
			if q := x.inquiries[p.ID.String()]; q != nil {
				q.trace(ctx, s, e, p)
				err = errors.Join(err, panics.Catch(func() error { return q.settle(s, e, p) })) // a peer may have supplied the state
			}
		}
	}
	if err != nil {
		s.hospital.Logger.Debug("correct the privacy budget after a restore", "error", err)
	}
}

// refresh adds the inquiries that are new in the ledger.
func (x *recalledStudies) refresh(s *Service) error {
	closed := 0
	for _, p := range s.book.Studies() {
		if p.State().Closed() {
			closed++
		}
	}
	if x.isCurrent && closed == x.closed {
		return nil
	}

	doubts, err := budget.Doubts(s.hospital.Home)
	if x.inquiries == nil {
		x.inquiries = map[string]*inquiry{}
	}
	for id, doubt := range doubts {
		if x.inquiries[id] == nil {
			x.inquiries[id] = &inquiry{Doubt: doubt}
		}
	}
	x.isCurrent, x.closed = err == nil, closed
	return err
}

// trace asks the members of the study's epoch for this hospital's binding, and records the mark in it. As in a deposit, it takes the
// answers of a quorum: a single member may keep the binding of a start that came to nothing.
func (q *inquiry) trace(ctx context.Context, s *Service, e *epoch, p *proposal.Study) {
	if !q.Patients || q.isAsking {
		return
	}
	var members protocol.Set
	for _, party := range s.hospital.Others() {
		if e.partyOf(s.hospital, party) != 0 {
			members.Add(party)
		}
	}
	needed := max(1, min(members.Len(), e.roster.Thresholds().Quorum()-1))
	connected := members.And(protocol.NewSet(s.hospital.Connected()...))
	if connected.Len() < needed || connected.Within(q.asked) && time.Now().Before(q.next) {
		return
	}

	q.isAsking, q.asked = true, connected
	s.tasks.Go(func() {
		answered, notes := binding.Recover(ctx, s.hospital, p.ID, connected)
		isTraced := answered.Len() >= needed && len(notes) == 1 && budget.Trace(s.hospital.Home, p.Name, p.ID.String(), notes[0]) == nil
		s.post(ctx, func() {
			q.isAsking, q.Patients = false, !isTraced
			q.pause = min(max(2*q.pause, time.Second), maxInquiryPause)
			q.next = time.Now().Add(q.pause)
		})
	})
}

// settle reduces the charge of a study that has ended to the cost of its sums, as soon as this hospital can vouch for its last state.
func (q *inquiry) settle(s *Service, e *epoch, p *proposal.Study) error {
	if !q.Cost || s.fetching[p.ID] {
		return nil
	}

	var state []byte
	var err error
	t := s.stopped.open[p.ID]
	if mine := p.Said(e.self); t != nil {
		state, err = t.LastState(s.stopped.viewOf(t))
	} else if mine != nil && mine.Stage == proposal.Ended {
		state, err = readSignedState(s.resultPath(p), mine.Result)
	}
	if err != nil || state == nil {
		return err
	}

	err = budget.Settle(s.hospital.Home, p.ID.String(), p.Spec.Spent(e.roster.Thresholds(), state, t != nil))
	q.Cost = err != nil
	return err
}

// readSignedState returns the final state in a result's file, or nil unless that has one and is the result with a hash.
func readSignedState(file string, signed protocol.Hash) ([]byte, error) {
	data, err := durable.ReadFile(file)
	if err != nil || sha256.Sum256(data) != signed {
		return nil, err
	}
	var r result
	if err := json.Unmarshal(data, &r); err != nil || r.Ended != nil {
		return nil, err
	}
	return r.State, nil
}
