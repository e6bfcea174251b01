package service

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/node/record"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// draft is a study proposed by a user who may not approve. The other hospitals see it only once somebody here has approved it. It
// is stored as the signed notice that is published then, so that its hash does not change.
type draft struct {
	Notice  json.RawMessage `json:"notice"`
	Refused *Ended          `json:"refused,omitempty"` // the final rejection by somebody here

	study  *proposal.Study
	notice *proposal.Notice
}

const (
	draftsFile = "drafts.json"

	// Draft is the state under which a draft is listed. Other hospitals never see it.
	Draft = proposal.State("draft")

	maxOpenDrafts   = proposal.Places / 2 // leaves places for those who may propose directly
	maxStoredDrafts = 5 * maxOpenDrafts   // including rejected ones
)

// openDrafts loads the stored drafts. Those of an earlier roster, or in a damaged file, are dropped and can be proposed again.
func (s *Service) openDrafts() error {
	text, err := durable.ReadFile(filepath.Join(s.hospital.Home, draftsFile))
	var all []*draft
	if err != nil || json.Unmarshal(text, &all) != nil {
		return err
	}

	for _, d := range all {
		n, err := proposal.Decode(d.Notice)
		d.notice = &n
		if err == nil && s.parseDraft(d) == nil && !s.book.Holds(d.notice) { // a draft is published before it leaves the file
			s.drafts = append(s.drafts, d)
		}
	}
	return nil
}

// parseDraft validates a draft's notice, and derives the other fields from it.
func (s *Service) parseDraft(d *draft) (err error) {
	if d.study, err = parseProposal(s.hospital, d.notice); err == nil {
		d.Notice = d.notice.Encode()
	}
	return err
}

func (s *Service) saveDrafts() error {
	data, err := json.Marshal(s.drafts)
	if err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(s.hospital.Home, draftsFile), data, 0o600)
}

// addDraft signs a proposal and stores it, unpublished, until somebody here decides. It may evict the oldest rejected draft.
func (s *Service) addDraft(p *proposal.Proposal) (*proposal.Study, error) {
	if len(s.reservedSlots()) == maxOpenDrafts {
		return nil, fmt.Errorf("%d drafts are already waiting at %s. Somebody there has to approve or reject one first", maxOpenDrafts,
			s.Members().Self)
	}
	if err := s.signer.catchUp(); err != nil {
		return nil, explainNoRoom(s.hospital.Home, err)
	}

	d := &draft{notice: s.book.Sign(proposal.Notice{By: s.hospital.Self, Proposal: p}, s.hospital.Sign)}
	if err := s.parseDraft(d); err != nil {
		return nil, err
	}

	if len(s.drafts) == maxStoredDrafts {
		oldest := slices.IndexFunc(s.drafts, func(d *draft) bool { return d.Refused != nil })
		s.drafts = slices.Delete(s.drafts, oldest, oldest+1)
	}
	s.drafts = append(s.drafts, d)
	if s.options.Asked != nil {
		s.options.Asked(d.study, cmp.Or(p.Person, "somebody"))
	}
	return d.study, s.saveDrafts()
}

// reservedSlots returns the proposal slots of this hospital that open drafts have reserved.
func (s *Service) reservedSlots() (places []int) {
	for _, d := range s.drafts {
		if d.Refused == nil {
			places = append(places, d.study.Proposal.Place)
		}
	}
	return places
}

// draftOf finds the draft of a study, or returns nil.
func (s *Service) draftOf(id protocol.Hash) *draft {
	if at := slices.IndexFunc(s.drafts, func(d *draft) bool { return d.study.ID == id }); at >= 0 {
		return s.drafts[at]
	}
	return nil
}

// studies returns the federation's studies, followed by this hospital's drafts.
func (s *Service) studies() []*proposal.Study {
	all := s.book.Studies()
	for _, d := range s.drafts {
		all = append(all, d.study)
	}
	return all
}

// decideDraft publishes an approved draft as a proposal, or marks a rejected one and records that.
func (s *Service) decideDraft(d *draft, reply Reply) (*proposal.Study, error) {
	if d.Refused != nil {
		return nil, fmt.Errorf("%s was rejected here. Somebody can propose it again", d.study.Name)
	}
	statement := proposal.Statement{Study: d.study.ID, Stage: proposal.No, Person: reply.Person, Reason: reply.Reason}
	if err := statement.Check(); err != nil {
		return nil, err
	}

	if reply.Approve {
		study, err := s.signer.announce(d.notice)
		if err != nil {
			return nil, err
		}
		s.drafts = slices.DeleteFunc(s.drafts, func(other *draft) bool { return other == d })
		return study, s.saveDrafts()
	}

	d.Refused = &Ended{By: s.hospital.Name(s.hospital.Self), Act: record.ActRejected, Person: reply.Person, Reason: cmp.Or(reply.Reason, noReason)}
	return d.study, errors.Join(s.facts.add(record.Event{
		Kind:     record.Answered,
		Study:    d.study.Name,
		Hash:     d.study.ID.String(),
		Hospital: d.Refused.By,
		Person:   reply.Person,
		Answer:   "no",
		Reason:   d.Refused.Reason,
	}), s.saveDrafts())
}

// list completes the listing of a draft.
func (d *draft) list(l *Listed) {
	l.Ended = d.Refused
	if d.Refused != nil {
		l.Mine = "no"
	}
}
