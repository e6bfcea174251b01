package service

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"consilium/internal/base/durable"
	"consilium/internal/core/books"
	"consilium/internal/core/studyfiles"
	"consilium/node"
	"consilium/node/internal/attachments"
	"consilium/node/internal/outlet"
	"consilium/node/job"
	"consilium/node/proposal"
	"consilium/node/record"
	"consilium/node/results"
	"consilium/node/trainer"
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
	var p *proposal.Study
	var lacking, attached []string
	if err := s.inspect(ctx, func() error {
		e, found, err := s.findDeletable(r.PathValue("name"))
		if err != nil {
			return err
		}
		p = found
		lacking = e.lackingResult(p)
		attached = attachments.Unshared(s.hospital.Home, p, s.keptStudies())
		return s.checkNamesakes(r.PathValue("name"), p)
	}); err != nil {
		return nil, err
	}

	d, err := describeDeletion(s.hospital.Home, p, attached)
	d.Lacking = lacking
	if err != nil || !request.Confirmed {
		return d, err
	}

	d.Deleted = true
	return d, s.deleteStudy(ctx, p, request.Person)
}

// findDeletable finds a study of any epoch, and refuses one that this hospital may still have to compute.
func (s *Service) findDeletable(name string) (*epoch, *proposal.Study, error) {
	p, err := s.find(name)
	if err != nil {
		// An ambiguous name must not select an earlier study.
		isAmbiguous := slices.ContainsFunc(s.studies(), func(p *proposal.Study) bool { return p.Name == name })
		if e, earlier := s.findEarlier(name); earlier != nil && !isAmbiguous {
			return e, earlier, nil
		}
		return nil, nil, err
	}

	if s.draftOf(p.ID) != nil {
		return nil, nil, fmt.Errorf("%s is a draft that was never sent, so it has no results to delete", p.Name)
	}
	if !books.IsOver(p, s.hospital.Self) {
		return nil, nil, fmt.Errorf("%s is not over, so nothing was deleted. Wait for its end, or leave it with "+
			"`hospital-node study stop %[1]s`", p.Name)
	}
	return s.epochs()[len(s.history)], p, nil
}

// checkNamesakes refuses a name that selects a deleted study while others of that name remain. Success would suggest that they are
// gone too, and selecting the next one would let a repeated command delete more than was meant.
func (s *Service) checkNamesakes(name string, selected *proposal.Study) error {
	if !s.lifeOf(selected).IsDeleted() {
		return nil
	}

	var others []string
	for _, p := range s.keptStudies() {
		if p.Name == name && s.draftOf(p.ID) == nil {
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
func (e *epoch) lackingResult(p *proposal.Study) (names []string) {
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

// keptStudies returns the drafts and the studies of all epochs that nobody has deleted.
func (s *Service) keptStudies() []*proposal.Study {
	all := s.studies()
	for _, e := range s.history {
		all = append(all, e.book.Studies()...)
	}
	return slices.DeleteFunc(all, func(p *proposal.Study) bool { return s.lifeOf(p).IsDeleted() })
}

// deleteStudy records the deletion, marks the study, and waits for the clean-up that removes its files.
func (s *Service) deleteStudy(ctx context.Context, p *proposal.Study, person string) error {
	err := s.call(ctx, func() error {
		s.lifeOf(p).CleanAgain()
		if s.lifeOf(p).IsDeleted() {
			return nil
		}
		if err := s.record.Append(record.Event{Kind: record.Removed, Study: p.Name, Hash: p.ID.String(), Person: person}); err != nil {
			return err
		}
		return studyfiles.MarkDeleted(s.hospital.StudyDir(p.Hash))
	})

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

// describeDeletion looks at the files that deleting a study would remove.
func describeDeletion(home string, p *proposal.Study, attached []string) (studyfiles.Deletion, error) {
	d := studyfiles.Deletion{Name: p.Name, Hash: p.ID.String()}
	dir := node.StudyDir(home, p.Hash)

	folder, _ := partialResultsOf(home, p)
	paths, err := resultFiles(folder)
	for _, class := range []studyfiles.Class{studyfiles.Secret, studyfiles.Spent, studyfiles.Working, studyfiles.Result} {
		more, listErr := studyfiles.List(dir, class)
		paths = append(paths, more...)
		err = errors.Join(err, listErr)
	}

	for _, path := range append(paths, attached...) {
		d.Bytes += sizeOf(path)
		d.OwnTensors = d.OwnTensors || filepath.Base(path) == trainer.OwnFile
		d.Predictions = d.Predictions || filepath.Base(path) == results.PredictionsFile
	}
	if folder != "" {
		d.Results, _ = filepath.Rel(home, folder) // it was joined to home
	}
	if working := job.ProgramFolder(home, dir); working != "" {
		d.WorkingFolder, _ = filepath.Rel(home, working)
	}
	return d, err
}

// sizeOf returns the bytes in a file or below a folder, as far as they can be read.
func sizeOf(path string) (size int64) {
	_ = filepath.Walk(path, func(_ string, info fs.FileInfo, err error) error {
		if err == nil && info.Mode().IsRegular() {
			size += info.Size()
		}
		return nil
	})
	return size
}

// resultFiles returns the files that the node has written into a folder of results, which may be "". The AboutFile comes last.
func resultFiles(folder string) (paths []string, err error) {
	if folder == "" {
		return nil, nil
	}

	paths, _ = durable.Glob(folder, ".*.safetensors.partial") // left by a crash; only a wrong pattern is an error
	files, err := outlet.List(folder, outlet.Hospital)
	for _, f := range files {
		paths = append(paths, filepath.Join(folder, f.Name))
	}
	return paths, err
}

// deleteResults removes a study's results and the given attachments. The folder stays if people have put files of their own into it.
// After an error or a crash the AboutFile is still there, by which the next attempt finds the folder.
func deleteResults(home string, p *proposal.Study, attached []string) error {
	folder, _ := partialResultsOf(home, p)
	files, err := resultFiles(folder)
	if err != nil {
		return err
	}

	for _, path := range slices.Concat(attached, []string{stagingFolder(home, p)}, files) {
		if err := os.RemoveAll(path); err != nil {
			return err
		}
	}
	_ = syscall.Rmdir(folder)
	return nil
}

// listDeleted corrects the listing of a study that a person has deleted here.
func listDeleted(home string, p *proposal.Study, l *Listed) {
	if l.Deleted = studyfiles.IsDeleted(node.StudyDir(home, p.Hash)); l.Deleted {
		l.Now += " " + deletedSentence
	}
}
