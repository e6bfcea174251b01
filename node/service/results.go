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
	"strconv"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/internal/base/durable"
	"consilium/node/internal/attendance"
	"consilium/node/proposal"
	"consilium/node/roster"
	"consilium/protocol"
)

// A hospital that was offline when a study ended fetches the result from any other. More than f hospitals, so at least one honest
// one, have signed its hash.
const (
	resultProtocol = "/consilium/result/1"
	resultTimeout  = 10 * time.Minute
	maxResult      = 1 << 30

	ResultFile = "result"     // in the folder of a study: how it ended
	AboutFile  = "study.json" // in its results
)

// About says, in results/NAME, which study the results are of.
type About struct {
	Name    string    `json:"name"`
	Title   string    `json:"title,omitempty"`
	Study   string    `json:"study"` // its ID
	Purpose string    `json:"purpose,omitempty"`
	AskedBy string    `json:"asked_by"`
	Asked   time.Time `json:"asked"`
	Ended   time.Time `json:"ended"`         // here
	Why     string    `json:"why,omitempty"` // it has no answer

	// Partial says that a training has not finished: it runs, or Why says what stopped it. Round is the last one that its files have.
	Partial bool `json:"partial,omitempty"`
	Round   int  `json:"round,omitempty"`
}

// Called returns the study's title, or its name.
func (a About) Called() string { return cmp.Or(a.Title, a.Name) }

// keep writes a result into the home: as it travels, and as people read it.
func (s *Service) keep(p *proposal.Study, of *roster.Roster, r result, data []byte) error {
	dir := s.hospital.StudyDir(p.Hash)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if err := durable.WriteFile(filepath.Join(dir, ResultFile), data, 0o600); err != nil {
		return err
	}
	if err := attendance.Save(s.hospital.Home, p.Spec, r.Attendance); err != nil {
		return err
	}

	about := aboutOf(p, of)
	return s.writeFolder(p, &about, func(folder string) (err error) {
		if r.Ended == nil {
			place := s.place()
			place.Roster = of
			return s.writeResults(place, folder, p.Spec, r.State)
		}

		if about.Why = r.Ended.Error(); p.Spec.HasCurve() {
			about.Round, err = s.writeAborted(folder, p, of, about.Why)
		}
		return err
	})
}

// aboutOf describes a study that ends now.
func aboutOf(p *proposal.Study, of *roster.Roster) About {
	return About{
		Name:    p.Name,
		Title:   p.Spec.Title,
		Study:   p.ID.String(),
		Purpose: p.Purpose,
		AskedBy: of.Name(p.By),
		Asked:   p.Proposal.Time,
		Ended:   time.Now().UTC().Truncate(time.Second),
	}
}

// readAbout returns the zero value for a folder without results.
func readAbout(folder string) (about About) {
	if folder == "" {
		return About{}
	}
	if text, err := os.ReadFile(filepath.Join(folder, AboutFile)); err != nil || json.Unmarshal(text, &about) != nil {
		return About{}
	}
	return about
}

// resultsOf returns the folder of a study's complete results, or nothing.
func resultsOf(home string, p *proposal.Study) string {
	if folder, about := partialResultsOf(home, p); !about.Partial {
		return folder
	}
	return ""
}

// resultsFolder returns the folder of the first, second, … study of a name.
func resultsFolder(home, name string, number int) string {
	if number > 1 {
		name += "-" + strconv.Itoa(number)
	}
	return filepath.Join(home, "results", name)
}

// findResults finds the folder of a study: results/NAME, or results/NAME-2 for a second one of that name. Without one it
// returns a name that is free.
func findResults(home, name, study string) (found, free string) {
	for i := 1; ; i++ {
		folder := resultsFolder(home, name, i)
		if _, err := os.Stat(folder); err != nil { // whoever writes there gets any other error again
			return "", folder
		}
		if study != "" && readAbout(folder).Study == study {
			return folder, ""
		}
	}
}

// fetchResults fetches the results of studies that ended while this hospital was offline. It also says that it has a result
// that was kept right before a crash: otherwise no other hospital could get it here.
func (s *Service) fetchResults(ctx context.Context) {
	for _, study := range s.book.Studies() {
		end, ended := study.End()
		mine := study.Said(s.hospital.Self)
		if !ended || !study.MayRead(s.hospital.Self) || mine.Stage == proposal.Ended && s.isKept(study) || s.fetching[study.ID] {
			continue
		}
		if t := s.trouble[study.ID]; t.unwritten && time.Since(t.since) < retryAfter {
			continue
		}
		from := study.Have(end.Result).And(protocol.NewSet(s.hospital.Connected()...)).Parties()
		if _, err := os.Stat(s.resultOf(study)); err == nil {
			from = append([]protocol.Party{s.hospital.Self}, from...)
		}
		if len(from) == 0 {
			continue
		}
		s.fetching[study.ID] = true
		s.tasks.Go(func() {
			for _, party := range from {
				err := s.fetchResult(ctx, party, study, end.Result)
				if err == nil {
					break
				}
				s.hospital.Logger.Warn("get a result", "study", study.Name, "from", s.hospital.Name(party), "error", err)
			}
			s.post(ctx, func() { delete(s.fetching, study.ID) })
		})
	}
}

// resultOf returns the file in which a study's result travels.
func (s *Service) resultOf(study *proposal.Study) string {
	return filepath.Join(s.hospital.StudyDir(study.Hash), ResultFile)
}

func (s *Service) fetchResult(ctx context.Context, party protocol.Party, p *proposal.Study, want protocol.Hash) error {
	r, _, err := s.getResult(ctx, party, p, want)
	if err == nil {
		s.conclude(ctx, p, r)
	}
	return err
}

// getResult returns the result that was signed, from this hospital's disk or from another hospital.
func (s *Service) getResult(ctx context.Context, party protocol.Party, p *proposal.Study, want protocol.Hash) (r result, data []byte,
	err error) {
	if party == s.hospital.Self {
		data, err = os.ReadFile(s.resultOf(p))
	} else {
		err = s.fetch(ctx, party, resultProtocol, resultTimeout, p.ID[:], func(content io.Reader) (err error) {
			data, err = io.ReadAll(io.LimitReader(content, maxResult))
			return err
		})
	}
	if err != nil {
		return r, nil, err
	}
	if sha256.Sum256(data) != want {
		if party != s.hospital.Self {
			s.hospital.Refused(party, "a result that is not the one that was signed")
		}
		return r, nil, errors.New("it is not the result that was signed")
	}
	if err := json.Unmarshal(data, &r); err != nil {
		return r, nil, fmt.Errorf("a result that cannot be read: %w", err)
	}
	return r, data, nil
}

func (s *Service) serveResult(ctx context.Context, stream network.Stream, party protocol.Party) error {
	var id protocol.Hash
	if _, err := io.ReadFull(stream, id[:]); err != nil {
		return err
	}
	var file string
	if err := s.ask(ctx, func() error {
		study := s.mayHave(id, party)
		if study == nil {
			return errors.New("it asks for the result of a study in which it has no part")
		}
		file = s.resultOf(study)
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
