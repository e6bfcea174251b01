package service

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"consilium/internal/base/durable"
	"consilium/node"
	"consilium/node/record"
	"consilium/node/store/studyfiles"
	"consilium/node/study/catalogue"
	"consilium/node/study/noticelog"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

const (
	deletedSentence = "Its files and results were deleted at this hospital."
	deletionPoll    = 20 * time.Millisecond
)

// serveDelete describes what deleting a study would remove and, if the request is confirmed, deletes it.
func (s *Service) serveDelete(r *http.Request) (any, error) {
	var request studyfiles.DeleteRequest
	if err := json.NewDecoder(http.MaxBytesReader(nil, r.Body, 16<<10)).Decode(&request); err != nil {
		return nil, err
	}

	ctx := r.Context()
	var d deletion
	var lacking []string
	if err := s.withStudy(ctx, r.PathValue("name"), func(m catalogue.Match) error {
		if err := s.checkDeletable(m.Entry); err != nil {
			return err
		}
		d = s.deletionOf(m.Study)
		lacking = s.lackingResult(m.Entry)
		return s.checkNamesakes(r.PathValue("name"), m.Entry)
	}); err != nil {
		return nil, err
	}

	shown, err := s.beginDeletion(ctx, d, request)
	shown.Lacking = lacking
	if err != nil || !request.Confirmed {
		return shown, err
	}

	shown.Deleted = true
	return shown, s.awaitDeletion(ctx, d.study)
}

// checkDeletable refuses a draft, and a study that this hospital may still have to compute.
func (s *Service) checkDeletable(e *catalogue.Entry) error {
	if s.draftOf(e.Study.ID) != nil {
		return fmt.Errorf("%s is a draft that was never sent, so it has no results to delete", e.Name)
	}
	if !e.State.Closed() && !noticelog.IsOver(e.Study, e.Self) {
		return fmt.Errorf("%s is not over, so nothing was deleted. Wait for its end, or leave it with "+
			"`hospital-node study stop %[1]s`", e.Name)
	}
	return nil
}

// checkNamesakes refuses a name that selects a deleted study while others of that name remain. Success would suggest that they are
// gone too, and selecting the next one would let a repeated command delete more than was meant.
func (s *Service) checkNamesakes(name string, selected *catalogue.Entry) error {
	if !s.lifeOf(selected.Study).IsDeleted() {
		return nil
	}

	var others []string
	for _, e := range selected.Catalogue.Entries {
		if p := e.Study; p.Name == name && s.draftOf(p.ID) == nil && !s.lifeOf(p).IsDeleted() {
			others = append(others, fmt.Sprintf("%s (proposed on %s)", p.ID.Short(), p.Proposal.Time.Format(time.DateOnly)))
		}
	}
	if others == nil {
		return nil
	}
	return fmt.Errorf("the latest study called %s has already been deleted. To delete another study of that name, give its hash "+
		"in place of the name: %s", name, strings.Join(others, ", "))
}

// lackingResult returns the other members that are entitled to a study's result, and have not announced that they have it.
func (s *Service) lackingResult(entry *catalogue.Entry) (names []string) {
	epochs := s.epochs()
	e := epochs[slices.IndexFunc(epochs, func(e *epoch) bool { return e.roster == entry.Roster })]
	p := entry.Study

	if isStoppedTraining(p, e.self) {
		return s.stopped.lacking(e, p)
	}
	if _, ended := p.End(); !ended {
		return nil
	}
	for _, party := range protocol.AllOf(len(e.roster.Members)).Parties() {
		if party != e.self && p.MayRead(party) && p.Said(party).Stage != proposal.Ended {
			names = append(names, e.roster.Name(party))
		}
	}
	return names
}

// beginDeletion describes a deletion and, if the request confirms it, marks the study. No results are written in between.
func (s *Service) beginDeletion(ctx context.Context, d deletion, request studyfiles.DeleteRequest) (studyfiles.Deletion, error) {
	s.folders.Lock()
	defer s.folders.Unlock()

	scope, err := d.scope()
	if err != nil {
		return studyfiles.Deletion{}, err
	}
	shown, err := d.describe(scope)
	if err != nil || !request.Confirmed {
		return shown, err
	}

	if read := request.Shown; read != nil && (read.Results != shown.Results || !slices.Equal(read.Files, shown.Files)) {
		return shown, fmt.Errorf("the results of %s have changed since they were listed, so nothing was deleted: repeat the command", shown.Name)
	}
	return shown, s.markDeleted(ctx, d, scope, request.Person)
}

// markDeleted records a deletion and marks the study, which makes the clean-up remove its files.
//
// People delete studies to make room, and a full disk takes neither the event nor the mark. If the home's reserve does not help,
// confirmed files are removed first, and the results only if the program's files have not freed enough.
func (s *Service) markDeleted(ctx context.Context, d deletion, scope studyfiles.Scope, person string) error {
	p := d.study
	recorded := studyfiles.IsDeleted(d.dir)
	mark := func() error {
		if !recorded {
			_ = s.backlog.flush() // keeps the record in order, but a deletion must not wait for room for it
			if err := s.record.Append(record.Event{Kind: record.Removed, Study: p.Name, Hash: p.ID.String(), Person: person}); err != nil {
				return err
			}
			recorded = true
		}

		err := studyfiles.MarkDeleted(d.dir, scope)
		if studyfiles.IsDeleted(d.dir) {
			s.lifeOf(p).CleanAgain()
		}
		return err
	}

	err := durable.WithReserve(d.home, func() error { return s.call(ctx, mark) })

	// The clean-up repeats these removals, and reports their errors.
	if durable.IsFull(err) {
		_ = studyfiles.Erase(d.dir, studyfiles.Working)
		err = s.call(ctx, mark)
	}
	if durable.IsFull(err) {
		_ = errors.Join(d.remove(scope), studyfiles.Erase(d.dir, studyfiles.Deletable...))
		err = s.call(ctx, mark)
	}
	if durable.IsFull(err) {
		s.post(ctx, func() { // the node must not go on believing that it has these files
			delete(s.stored, p.ID)
			delete(s.stopped.open, p.ID)
		})
		return fmt.Errorf("the files of %s were removed, but the disk is still too full to note that. Make more room and repeat the "+
			"command, or the node will fetch the results again", p.Name)
	}
	return err
}

// awaitDeletion waits for the clean-up of a study that has been marked as deleted.
func (s *Service) awaitDeletion(ctx context.Context, p *proposal.Study) (err error) {
	for done := false; err == nil && !done; {
		time.Sleep(deletionPoll)
		err = s.inspect(ctx, func() (err error) {
			if done, err = s.lifeOf(p).Cleaned(); done && err != nil {
				return fmt.Errorf("some files of %s could not be deleted, and the node keeps trying: %w", p.Name, err)
			}
			return nil
		})
	}
	return err
}

// listDeleted corrects the listing of a study that a person has deleted here.
func listDeleted(home string, p *proposal.Study, l *Listed) {
	if l.Deleted = studyfiles.IsDeleted(node.StudyDir(home, p.Hash)); l.Deleted {
		l.Results = "" // a folder that still names the study is somebody's copy
		l.StoppedAfter = 0
	}
}
