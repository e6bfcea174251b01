package service

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/internal/base/durable"
	"consilium/node/driver/attendance"
	"consilium/node/migrate"
	"consilium/node/results/resultdir"
	"consilium/node/roster"
	"consilium/node/store/studyfiles"
	"consilium/node/streams"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// A hospital that was offline when a study ended fetches the result from any other. It accepts a result whose hash more
// than f hospitals, and so at least one honest one, have signed, each with its salt.
const (
	resultProtocol = "/consilium/result/1"
	resultTimeout  = 10 * time.Minute
	maxResult      = 1 << 30

	// A result whose failed attempts are further apart than this may be lost everywhere, and no longer holds up later ones of its name.
	maxOrderedPause = 2 * time.Second
)

// saveResult stores a result twice: encoded in the study's folder, to be served to others, and as the files under results/.
func (s *Service) saveResult(p *proposal.Study, of *roster.Roster, r result, data []byte) error {
	if err := s.storeResult(p, r, data); err != nil {
		return err
	}

	// The training may have been stopped here before this hospital heard that another had finished it.
	if _, present := partialResultsOf(s.hospital.Home, p); present.Why != "" {
		kept, _, err := s.folders.keepReplaced(p)
		if err != nil {
			return err
		}
		if kept != "" {
			s.hospital.Logger.Info("a result replaces the model of a stopped training", "study", p.Name, "kept", kept)
		}
	}

	about := aboutOf(p, of)
	err := s.folders.write(p, &about, func(folder string) (err error) {
		if r.Ended == nil {
			place := s.place()
			place.Roster = of
			return s.writeResults(place, folder, p.Spec, r.State)
		}

		about.Why = r.Ended.Error()
		if p.Spec.HasCurve() {
			about.Round, err = s.folders.writeAborted(folder, p, of, r.Ended)
		}
		return err
	})
	if err != nil {
		return err
	}

	// A folder that was complete has not been written again, although the study's own folder may have been lost.
	s.folders.Lock()
	defer s.folders.Unlock()
	if err := migrate.StoreAnswers(s.hospital.Home, p.Spec, resultsOf(s.hospital.Home, p)); err != nil {
		s.hospital.Logger.Warn("store the answers of a study", "study", p.Name, "error", err)
	}
	return nil
}

// storeResult writes a result into the study's folder, unless the study was deleted while the result was on its way.
func (s *Service) storeResult(p *proposal.Study, r result, data []byte) error {
	s.folders.Lock()
	defer s.folders.Unlock()

	dir := s.hospital.StudyDir(p.Hash)
	if studyfiles.IsDeleted(dir) {
		return nil
	}

	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if err := durable.WriteFile(filepath.Join(dir, studyfiles.ResultFile), data, 0o600); err != nil {
		return err
	}
	return errors.Join(attendance.Save(s.hospital.Home, p.Spec, r.Attendance), s.noteRetracing(p, r))
}

// aboutOf describes a study that ends now.
func aboutOf(p *proposal.Study, of *roster.Roster) resultdir.About {
	return resultdir.About{
		Name:    p.Name,
		Title:   p.Spec.Title,
		Study:   p.ID.String(),
		Purpose: p.Purpose,
		AskedBy: of.Name(p.By),
		Asked:   p.Proposal.Time,
		Ended:   time.Now().UTC().Truncate(time.Second),
	}
}

// resultsOf returns the folder of a study's complete results, or "".
func resultsOf(home string, p *proposal.Study) string {
	if folder, about := partialResultsOf(home, p); !about.Partial {
		return folder
	}
	return ""
}

// whyAborted returns why a study was aborted, or "". A hospital without its result has only the text of the notices.
func whyAborted(home string, p *proposal.Study) string {
	end, _ := p.End()
	if !end.Broken {
		return ""
	}
	return cmp.Or(resultdir.ReadAbout(resultsOf(home, p)).Why, end.Reason)
}

// fetchResults starts to fetch the results that this hospital lacks of studies that have ended. It tries the local disk first: a
// result saved just before a crash may not have been announced, and then no other hospital would fetch it from here.
//
// Folders are numbered as they are written. Fetching those of one name oldest first lets a restored home number them as before.
func (s *Service) fetchResults(ctx context.Context) {
	awaited := map[string]bool{} // the names under which an older result is on its way
	for _, study := range s.book.Studies() {
		_, ended := study.End()
		mine := study.Said(s.hospital.Self)
		// A result is settled only once it is both stored and announced, which is this hospital's stage Ended. MayRead implies that mine is
		// not nil.
		if !ended || !study.MayRead(s.hospital.Self) || mine.Stage == proposal.Ended && s.isStored(study) {
			continue
		}
		if s.signer.owesNo(study) {
			continue
		}
		if life := s.lifeOf(study); life.IsDeleted() || life.Failure().Unwritten && !life.Failure().MayRetry(time.Now()) {
			continue
		}

		signed := signedResultsOf(study, s.hospital.Roster)
		from := signed.by.And(protocol.NewSet(s.hospital.Connected()...)).Parties()
		if _, err := os.Stat(s.resultPath(study)); err == nil {
			from = append([]protocol.Party{s.hospital.Self}, from...)
		}
		if len(from) == 0 {
			continue
		}

		if awaited[study.Name] || s.awaitsHistory() {
			continue
		}
		awaited[study.Name] = s.pauses[study.ID] <= maxOrderedPause
		if s.fetching[study.ID] {
			continue
		}

		// Only a hospital that has begun a training has a table for it, and its program must not run twice.
		hasTrained := mine.Stage == proposal.Began && (s.running == nil || s.running.study.ID != study.ID)
		s.download(ctx, study, func() bool {
			s.saving.Store(study.ID, true)
			defer s.saving.Delete(study.ID)

			r, _, ok := s.fetchResult(ctx, study, signed, from)
			if ok && hasTrained && r.Ended == nil {
				s.evaluateKept(ctx, study, r.State)
			}
			if ok {
				s.conclude(ctx, study, r)
			}
			return ok
		})
	}
}

// FinalState returns the state in which a study has finished, given its folder in a home. It returns nil if there is none.
func FinalState(dir string) ([]byte, error) {
	var r result
	err := durable.ReadJSON(filepath.Join(dir, studyfiles.ResultFile), &r)
	return r.State, err
}

// resultPath returns the path of a study's ResultFile.
func (s *Service) resultPath(study *proposal.Study) string {
	return filepath.Join(s.hospital.StudyDir(study.Hash), studyfiles.ResultFile)
}

// signedResults holds what the notices say about a study's result, for use outside the main loop.
type signedResults struct {
	signers map[protocol.Hash]int // how many hospitals have signed each hash
	by      protocol.Set          // all of those
	liars   int
}

func signedResultsOf(study *proposal.Study, of *roster.Roster) signedResults {
	signed := signedResults{signers: map[protocol.Hash]int{}, liars: of.Thresholds().Liars}
	for _, party := range protocol.AllOf(len(of.Members)).Parties() {
		if said := study.Said(party); said != nil && said.Stage == proposal.Ended {
			signed.signers[said.Result]++
			signed.by.Add(party)
		}
	}
	return signed
}

// fetchResult asks hospitals in turn, until it has a result that more than f have signed. Copies that differ only in their salt count as
// one result.
func (s *Service) fetchResult(ctx context.Context, p *proposal.Study, signed signedResults, from []protocol.Party) (r result, data []byte,
	ok bool) {
	counted := map[protocol.Hash]bool{} // by the salted hash
	votes := map[protocol.Hash]int{}    // by the unsalted one
	for _, party := range from {
		r, data, err := s.getResult(ctx, party, p, signed)
		if err != nil && party == s.hospital.Self && !signed.by.Has(party) {
			continue // it was stored but never announced, and may have another salt than the signed ones
		}
		if err != nil {
			s.hospital.Logger.Warn("get a result", "study", p.Name, "from", s.hospital.Name(party), "error", err)
			continue
		}

		salted := sha256.Sum256(data)
		if counted[salted] {
			continue
		}
		counted[salted] = true
		unsalted := r.unsaltedHash()
		votes[unsalted] += signed.signers[salted]
		if votes[unsalted] > signed.liars {
			return r, data, true
		}
	}
	return result{}, nil, false
}

// unsaltedHash identifies a result whatever its salt. It must not leave the hospital.
func (r result) unsaltedHash() protocol.Hash {
	r.Salt = nil
	hash := sha256.New()
	_ = json.NewEncoder(hash).Encode(r) // it was decoded from JSON
	return protocol.Hash(hash.Sum(nil))
}

// getResult reads a result from the local disk or from another hospital, and verifies that some hospital has signed its hash.
func (s *Service) getResult(ctx context.Context, party protocol.Party, p *proposal.Study, signed signedResults) (r result, data []byte,
	err error) {
	if party == s.hospital.Self {
		data, err = os.ReadFile(s.resultPath(p))
	} else {
		err = streams.Fetch(ctx, s.hospital, party, resultProtocol, resultTimeout, p.ID[:], func(content io.Reader) (err error) {
			data, err = io.ReadAll(io.LimitReader(content, maxResult))
			return err
		})
	}
	if err != nil {
		return r, nil, err
	}

	if signed.signers[sha256.Sum256(data)] == 0 {
		if party != s.hospital.Self {
			s.hospital.Refused(party, "a result that is not the one that was signed")
		}
		return r, nil, errors.New("it is not the result that was signed")
	}

	if err := json.Unmarshal(data, &r); err != nil {
		return r, nil, fmt.Errorf("the result cannot be decoded: %w", err)
	}
	return r, data, nil
}

// serveResult sends the encoded result of a study to a member that may read it.
func (s *Service) serveResult(ctx context.Context, stream network.Stream, from streams.Caller) error {
	var file string
	if err := s.call(ctx, func() error {
		study := s.findReadable(from.Study, from.Party)
		if study == nil {
			return errors.New("it has withdrawn from the study")
		}
		file = s.resultPath(study)
		return nil
	}); err != nil {
		return err
	}

	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = io.Copy(stream, f)
	return err
}
