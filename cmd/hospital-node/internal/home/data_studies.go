package home

import (
	"context"
	"errors"
	"io/fs"
	"slices"

	"consilium/internal/core/books"
	"consilium/node"
	"consilium/node/record"
	"consilium/node/service"
	"consilium/protocol"
)

// recordedStudy is what the record says about this hospital's part in a study.
type recordedStudy struct {
	name, hash, table                string
	proposed, approved, began, ended bool

	open bool // this hospital has approved or begun it, and it has not ended
}

// readStudies returns the studies in the record, and finds out which of them are open. The record does not show that the
// other hospitals' decisions have ended a study, so a running node is asked as well.
func readStudies(ctx context.Context, dir string, abandon []string) ([]*recordedStudy, error) {
	settings, err := node.ReadSettings(dir)
	if err != nil {
		return nil, &InputError{err}
	}
	events, err := record.Read(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	listed, err := service.NewClient(dir).List(ctx)
	running := err == nil
	if !running && !errors.Is(err, service.ErrNotRunning) && !errors.As(err, new(*node.NotAdmittedError)) {
		return nil, err
	}

	// A study that was never proposed was started by hand, and only --abandon closes it. A proposed one is closed if the running node
	// does not list it as open.
	isClosed := func(s *recordedStudy) bool {
		switch {
		case s.ended || !s.approved && !s.began:
			return true
		case !s.proposed:
			return slices.Contains(abandon, s.name)
		}
		return running && !slices.ContainsFunc(listed, func(l service.Listed) bool { return l.Hash == s.hash && !l.State.Closed() })
	}

	studies := recordedStudies(events, settings.Name)
	for _, s := range studies {
		s.open = !isClosed(s)
	}
	return studies, nil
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
		case e.Kind == record.Began:
			s.began = true
			s.table = e.Table
		case e.Kind == record.Ended:
			s.ended = true
		}
	}
	return all
}

// studyFolders returns the folders of the studies, by their hashes in the record. The record knows a proposed
// study by the ID of its proposal, and only the notices lead from that to its folder.
func studyFolders(dir string, studies []*recordedStudy) (map[string]string, error) {
	folders := map[string]string{}
	for _, s := range studies {
		var hash protocol.Hash
		if s.began && !s.proposed && hash.UnmarshalText([]byte(s.hash)) == nil {
			folders[s.hash] = node.StudyDir(dir, hash)
		}
	}

	if !Has(dir, node.RosterFile) {
		return folders, nil
	}
	members, err := Roster(dir)
	if err != nil {
		return nil, err
	}

	for ; members != nil; members = members.Settled().Before {
		book, err := books.Read(dir, members)
		if err != nil {
			return nil, err
		}
		for _, p := range book.Studies() {
			folders[p.ID.String()] = node.StudyDir(dir, p.Hash)
		}
	}
	return folders, nil
}
