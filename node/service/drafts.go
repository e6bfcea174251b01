package service

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/node/proposal"
	"consilium/node/record"
	"consilium/protocol"
)

// draft is a study that was proposed by a person who may ask, and not decide. The other hospitals see it only after a person
// here has approved it. It is kept as the notice that is sent then, so its hash stays.
type draft struct {
	Notice  json.RawMessage `json:"notice"`
	Refused *Ended          `json:"refused,omitempty"` // by a person here, for good

	study  *proposal.Study
	notice *proposal.Notice
}

const (
	draftsFile = "drafts.json"

	// Draft is the state of a draft for people and programs here.
	Draft = proposal.State("draft")

	mostDrafts = proposal.Places / 2 // that wait, so that others here can still propose
	mostKept   = 5 * mostDrafts      // with those that were rejected
)

// openDrafts reads the drafts of this federation. When the members change, or the file is damaged, drafts are lost and can be
// proposed again.
func (s *Service) openDrafts() error {
	text, err := durable.ReadFile(filepath.Join(s.hospital.Home, draftsFile))
	var all []*draft
	if err != nil || json.Unmarshal(text, &all) != nil {
		return err
	}
	for _, d := range all {
		n, err := proposal.Decode(d.Notice)
		if d.notice = &n; err == nil && s.readDraft(d) == nil {
			s.drafts = append(s.drafts, d)
		}
	}
	return nil
}

// readDraft makes the study of a draft, as the other hospitals would.
func (s *Service) readDraft(d *draft) error {
	members := s.hospital.Roster.Settled()
	alone := proposal.NewBook(members.Thresholds(), members.Hash(), members.Keys())
	if _, errs := alone.Add(d.notice); len(errs) > 0 {
		return errors.Join(errs...)
	}
	d.study, d.Notice = alone.Proposed(d.notice), d.notice.Encode()
	return nil
}

func (s *Service) keepDrafts() error {
	data, err := json.Marshal(s.drafts)
	if err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(s.hospital.Home, draftsFile), data, 0o600)
}

// draft keeps a study until a person here decides about it.
func (s *Service) draft(p *proposal.Proposal) (*proposal.Study, error) {
	if len(s.draftPlaces()) == mostDrafts {
		return nil, fmt.Errorf("%d drafts wait at %s already. Somebody there has to approve or reject one first", mostDrafts,
			s.Members().Self)
	}
	d := &draft{notice: s.book.Sign(proposal.Notice{By: s.hospital.Self, Proposal: p}, s.hospital.Sign)}
	if err := s.readDraft(d); err != nil {
		return nil, err
	}
	if len(s.drafts) == mostKept {
		oldest := slices.IndexFunc(s.drafts, func(d *draft) bool { return d.Refused != nil })
		s.drafts = slices.Delete(s.drafts, oldest, oldest+1)
	}
	s.drafts = append(s.drafts, d)
	if s.options.Asked != nil {
		s.options.Asked(d.study, cmp.Or(p.Person, "somebody"))
	}
	return d.study, s.keepDrafts()
}

// draftPlaces returns the places that drafts will have among the studies of this hospital.
func (s *Service) draftPlaces() (places []int) {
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

// studies returns those of the federation, and then the drafts of this hospital.
func (s *Service) studies() []*proposal.Study {
	all := s.book.Studies()
	for _, d := range s.drafts {
		all = append(all, d.study)
	}
	return all
}

// settle carries out a decision about a draft: the study is proposed, or never will be.
func (s *Service) settle(d *draft, reply Reply) (*proposal.Study, error) {
	if d.Refused != nil {
		return nil, fmt.Errorf("%s was rejected here. Somebody can propose it again", d.study.Name)
	}
	statement := proposal.Statement{Study: d.study.ID, Stage: proposal.No, Person: reply.Person, Reason: reply.Reason}
	if err := statement.Check(); err != nil {
		return nil, err
	}
	if reply.Approve {
		study, err := s.announce(d.notice)
		if err != nil {
			return nil, err
		}
		s.drafts = slices.DeleteFunc(s.drafts, func(other *draft) bool { return other == d })
		return study, s.keepDrafts()
	}
	d.Refused = &Ended{By: s.hospital.Name(s.hospital.Self), Person: reply.Person, Reason: cmp.Or(reply.Reason, "no reason given")}
	return d.study, errors.Join(s.keepDrafts(), s.record.Append(record.Event{
		Kind:     record.Answered,
		Study:    d.study.Name,
		Hash:     d.study.ID.String(),
		Hospital: d.Refused.By,
		Person:   reply.Person,
		Answer:   "no",
		Reason:   d.Refused.Reason,
	}))
}

// describeDraft says where a draft stands.
func (s *Service) describeDraft(d *draft, l *Listed) {
	if l.State, l.Ended = Draft, d.Refused; d.Refused != nil {
		l.State, l.Mine, l.Now = proposal.Over, "no", d.Refused.String()
		return
	}
	l.Now = fmt.Sprintf("A draft. The other hospitals hear of it when somebody at %s approves it.", s.Members().Self)
}
