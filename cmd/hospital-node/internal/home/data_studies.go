package home

import (
	"context"
	"errors"
	"io/fs"
	"slices"

	"consilium/node"
	"consilium/node/identity"
	"consilium/node/record"
	"consilium/node/roster/removal"
	"consilium/node/service"
	"consilium/node/store/studyfiles"
	"consilium/node/study/noticelog"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// recordedStudy is what the record says about this hospital's part in a study.
type recordedStudy struct {
	name, hash, table                string
	proposed, approved, began, ended bool

	open   bool   // this hospital has approved or begun it, and it is not over
	folder string // in the home, or "" if it is unknown

	refused bool // the record has a no of this hospital, which holds even before it is signed
}

// readStudies returns the studies in the record, and finds out which of them are open.
func readStudies(ctx context.Context, dir string, abandon []string) ([]*recordedStudy, error) {
	settings, err := node.ReadSettings(dir)
	if err != nil {
		return nil, &InputError{err}
	}
	events, err := record.Outline(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	proposals, err := readProposals(dir)
	if err != nil {
		return nil, err
	}
	listed, err := service.NewClient(dir).List(ctx)
	running := err == nil
	if !running && !errors.Is(err, service.ErrNotRunning) && !errors.As(err, new(*node.NotAdmittedError)) {
		return nil, err
	}

	isRemoved := !running && removal.Notice(dir) != "" // its node will never run a proposed study again
	studies := recordedStudies(events, settings.Name)
	for _, s := range studies {
		if p, found := proposals[s.hash]; found {
			s.folder = node.StudyDir(dir, p.Hash)
			takesPart := (s.approved || s.began || p.Approved().Has(p.self)) && !s.refused
			s.open = takesPart && !isRemoved && !noticelog.IsOver(p.Study, p.self) && !studyfiles.IsDeleted(s.folder)
		} else {
			s.judgeByRecord(dir, abandon)
		}

		// A running node also knows what no notice says: that a change of members has interrupted a study, or that a proposal was
		// recorded but never published. After damage, a missing proposal may still come back from a peer.
		if at := slices.IndexFunc(listed, func(l service.Listed) bool { return l.Hash == s.hash }); at >= 0 {
			s.open = s.open && !listed[at].State.Closed()
		} else if running && s.proposed && !(s.began && noticelog.WasDamaged(dir)) {
			s.open = false
		}
	}
	return studies, nil
}

// judgeByRecord completes a study of which the home has no notices, normally because it was started by hand.
func (s *recordedStudy) judgeByRecord(dir string, abandon []string) {
	s.open = (s.approved || s.began) && !s.ended && (s.proposed || !slices.Contains(abandon, s.name))

	var hash protocol.Hash
	if s.began && !s.proposed && hash.UnmarshalText([]byte(s.hash)) == nil {
		s.folder = node.StudyDir(dir, hash)
	}
}

func recordedStudies(events []record.Event, hospital string) (all []*recordedStudy) {
	byHash := map[string]*recordedStudy{}
	for _, e := range events {
		if e.Hash == "" {
			continue
		}
		s := byHash[e.Hash]
		if s == nil {
			s = &recordedStudy{name: e.Study, hash: e.Hash}
			byHash[e.Hash] = s
			all = append(all, s)
		}

		switch own := e.Hospital == hospital; {
		case e.Kind == record.Asked:
			s.proposed = true
			s.approved = s.approved || own // proposing a study approves it
		case e.Kind == record.Answered && own:
			s.approved = e.Answer == "yes"
			s.ended = e.Answer != "yes"
			s.refused = e.Answer == "no" && !e.Follows
		case e.Kind == record.Began:
			s.began = true
			s.table = e.Table
		case e.Kind == record.Ended:
			s.ended = true
		}
	}
	return all
}

// proposedStudy is a study in the notices, with this hospital's number in its epoch.
type proposedStudy struct {
	*proposal.Study
	self protocol.Party
}

// readProposals returns the studies of all epochs by their IDs, under which the record knows them.
func readProposals(dir string) (map[string]proposedStudy, error) {
	if !Has(dir, node.RosterFile) {
		return nil, nil
	}
	members, err := Roster(dir)
	if err != nil {
		return nil, err
	}
	id, err := identity.Load(dir)
	if err != nil {
		return nil, err
	}

	all := map[string]proposedStudy{}
	for ; members != nil; members = members.Settled().Before {
		self, wasMember := members.Find(id.Public())
		if !wasMember {
			continue
		}

		book, err := noticelog.Read(dir, members)
		if err != nil {
			return nil, err
		}
		for _, p := range book.Studies() {
			all[p.ID.String()] = proposedStudy{p, self}
		}
	}
	return all, nil
}
