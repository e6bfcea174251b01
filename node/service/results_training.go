package service

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"consilium/internal/base/curve"
	"consilium/internal/base/durable"
	"consilium/internal/base/panics"
	"consilium/internal/core/studyfiles"
	"consilium/node"
	"consilium/node/internal/stopped"
	"consilium/node/internal/training"
	"consilium/node/proposal"
	"consilium/node/roster"
	"consilium/node/rounds"
	"consilium/protocol"
)

// A training has results from its first round on. Their AboutFile is marked partial until the study finishes, and permanently if
// the study is stopped.

// stoppedSuffix is added to the folder of a stopped training when a later study takes its name.
const stoppedSuffix = "-stopped"

// Training returns the learning curves of a study from a round on, whether it runs, has finished or was stopped. It returns none
// for a study that does not train, and before its first round of training.
func (s *Service) Training(ctx context.Context, name string, since int) ([]curve.Report, error) {
	var p *proposal.Study
	var tracker *training.Tracker
	err := s.call(ctx, func() (err error) {
		if p, err = s.find(name); err != nil {
			if _, p = s.findEarlier(name); p == nil {
				return err
			}
		}
		if r := s.running; r != nil && r.study.ID == p.ID {
			tracker = r.tracker.Load()
		}
		return nil
	})
	if err != nil {
		return nil, err
	}

	var reports []curve.Report
	if folder, about := partialResultsOf(s.hospital.Home, p); tracker != nil && (folder == "" || about.Partial) {
		err = panics.Catch(func() (err error) { reports, err = tracker.Live(); return err })
	} else if folder != "" {
		reports, err = curve.Read(folder)
	}
	for i := range reports {
		reports[i] = reports[i].Since(since)
	}
	return reports, err
}

func (s *Service) serveTraining(r *http.Request) (any, error) {
	since, _ := strconv.Atoi(r.URL.Query().Get("since")) // without it, all rounds
	return s.Training(r.Context(), r.PathValue("name"), since)
}

// Training calls Service.Training.
func (c *Client) Training(ctx context.Context, name string, since int) (reports []curve.Report, err error) {
	err = c.do(ctx, http.MethodGet, "/studies/"+url.PathEscape(name)+"/training?since="+strconv.Itoa(since), nil, &reports)
	return reports, err
}

// partialResultsOf returns the folder of a study's results, complete or not, or "".
func partialResultsOf(home string, p *proposal.Study) (folder string, about About) {
	folder, _ = findResults(home, p.Name, p.ID.String())
	if folder != resultsFolder(home, p.Name, 1) { // NAME-2026 may be a copy of a folder that has been moved aside since
		aside, _ := findResults(home, p.Name+stoppedSuffix, p.ID.String())
		folder = cmp.Or(aside, folder)
	}
	return folder, readAbout(folder)
}

func (s *Service) source(p *proposal.Study, of *roster.Roster) training.Source {
	self, _ := of.Find(s.hospital.Public())
	return training.Source{Home: s.hospital.Home, Roster: of, Self: self, Study: p.Spec}
}

// track attaches a tracker to a running training, which writes its partial results after each round.
func (s *Service) track(r *runningStudy, cfg *rounds.Config) {
	if r.study.Spec.HasCurve() {
		_, earlier := partialResultsOf(s.hospital.Home, r.study)
		r.life.Resume(max(earlier.Round, 1))

		write := func(at training.Snapshot) error { return s.savePartial(r.study, s.hospital.Roster, at) }
		r.tracker.Store(training.Track(s.hospital, cfg, write))
	}
}

// maxKeptEvaluation bounds how long a hospital that returns puts off its results for the sake of its own figures.
const maxKeptEvaluation = 5 * time.Minute

// evaluateKept measures the models of a training whose end this hospital has missed. The results stand without these figures.
func (s *Service) evaluateKept(ctx context.Context, p *proposal.Study, state []byte) {
	ctx, cancel := context.WithTimeout(ctx, maxKeptEvaluation)
	defer cancel()

	if err := panics.Catch(func() error { return s.place().EvaluateKept(ctx, p.Spec, state) }); err != nil {
		s.hospital.Logger.Warn("evaluate the kept models on this hospital's test examples", "study", p.Name, "error", err)
	}
}

// savePartial writes the results of a training that has not finished. It never overwrites complete results.
func (s *Service) savePartial(p *proposal.Study, of *roster.Roster, at training.Snapshot) error {
	source := s.source(p, of)
	reports, err := source.Reports(at)
	if len(reports) == 0 || err != nil {
		return err
	}

	about := aboutOf(p, of)
	about.Partial = true
	about.Why = at.Why
	for _, r := range reports {
		about.Round = max(about.Round, r.Round())
	}
	if at.Why == "" {
		about.Ended = time.Time{}
	}
	return s.writeFolder(p, &about, func(folder string) error { return source.Write(folder, at) })
}

// writeFolder lets write fill the folder of a study's results, unless they are complete or deleted. A new folder appears at once with
// all its files, also after a crash. In an existing one, study.json is replaced last.
func (s *Service) writeFolder(p *proposal.Study, about *About, write func(folder string) error) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	if studyfiles.IsDeleted(s.hospital.StudyDir(p.Hash)) {
		return nil
	}

	fill := func(folder string) error {
		if err := panics.Catch(func() error { return write(folder) }); err != nil {
			return err
		}
		return durable.WriteJSON(filepath.Join(folder, AboutFile), about)
	}
	if folder, existing := partialResultsOf(s.hospital.Home, p); folder != "" && existing.Partial {
		return fill(folder)
	} else if folder != "" {
		return nil
	}

	staging := stagingFolder(s.hospital.Home, p)
	if err := errors.Join(os.RemoveAll(staging), os.MkdirAll(staging, 0o700)); err != nil {
		return err
	}
	if err := fill(staging); err != nil {
		return err
	}
	folder, err := freeFolder(s.hospital.Home, p.Name)
	if err == nil {
		err = os.Rename(staging, folder)
	}
	return cmp.Or(err, durable.SyncDir(filepath.Dir(staging)))
}

// stagingFolder returns the hidden folder in which a study's first results are written.
func stagingFolder(home string, p *proposal.Study) string {
	return filepath.Join(home, "results", "."+p.ID.String())
}

// freeFolder returns the folder for the results of a new study. If the latest study of that name was stopped, its folder is moved
// aside, because a user who stops a training and proposes it again expects the new model under that name.
func freeFolder(home, name string) (string, error) {
	number := 1
	for ; ; number++ {
		if _, err := os.Stat(resultsFolder(home, name, number)); err != nil {
			break
		}
	}

	latest := resultsFolder(home, name, number-1)
	// The name is compared because results/NAME-2 may belong to a study that is itself called NAME-2.
	if about := readAbout(latest); number == 1 || !about.Partial || about.Name != name {
		return resultsFolder(home, name, number), nil
	}
	_, aside := findResults(home, name+stoppedSuffix, "")
	return latest, os.Rename(latest, aside)
}

// isStoppedTraining reports whether a training that this hospital has begun has ended here without a result: somebody stopped it,
// too few hospitals were left, or this one withdrew.
func isStoppedTraining(p *proposal.Study, self protocol.Party) bool {
	mine := p.Said(self)
	if _, ended := p.End(); ended || mine == nil || !p.Spec.HasCurve() {
		return false
	}
	// This hospital has withdrawn after the start, or the study was stopped while it took part.
	return mine.Begun || mine.Stage == proposal.Began && p.State() == proposal.Over
}

// saveTraining folds the log of sums of a training that is over into its last state, and so makes the log dispensable. If whyStopped is
// not empty, it also writes that state as the results of a stopped training.
func (s *Service) saveTraining(p *proposal.Study, of *roster.Roster, whyStopped string) error {
	if !p.Spec.HasCurve() {
		return nil
	}

	source := s.source(p, of)
	s.writing.Lock() // the results of an aborted study are written from the log
	err := errors.Join(panics.Catch(source.EndLog), source.ForgetCarried())
	s.writing.Unlock()

	switch {
	case resultsOf(s.hospital.Home, p) != "": // even a damaged log is no loss then
		return nil
	case err != nil || whyStopped == "":
		return err
	}

	caution, err := stopped.Begin(s.hospital.StudyDir(p.Hash), whyStopped)
	if err != nil {
		return err
	}
	at, found, err := source.Stopped(whyStopped)
	if !found {
		return err
	}
	at.Caution = caution
	return s.savePartial(p, of, at)
}

// writeAborted writes what a training had reached when a round failed at all hospitals, and returns its last round.
func (s *Service) writeAborted(folder string, p *proposal.Study, of *roster.Roster, end *node.AbortedError) (round int, err error) {
	source := s.source(p, of)
	at, found, err := source.Stopped(end.Error())
	if !found {
		return 0, err
	}
	if at.Round < end.Round {
		at.Caution = "This hospital missed the end of the training. The other hospitals may have a later model."
	}

	reports, err := source.Reports(at)
	if len(reports) == 0 || err != nil {
		return 0, err
	}
	return reports[0].Round(), source.Write(folder, at)
}

// listTraining adds the fields of a training to its listing.
func (s *Service) listTraining(p *proposal.Study, l *Listed) {
	if l.Trains = p.Spec.HasCurve(); !l.Trains || l.State != proposal.Over && l.Mine != "no" {
		return
	}

	cleaned, _ := s.lifeOf(p).Cleaned()
	l.Saving = isStoppedTraining(p, s.hospital.Self) && (!cleaned || s.isSettling(p))
	listStopped(s.hospital.Home, p, l)
}

// listStopped adds the model that a stopped or aborted training has left, if any, to its listing.
func listStopped(home string, p *proposal.Study, l *Listed) {
	if folder, about := partialResultsOf(home, p); about.Why != "" && about.Round > 0 {
		l.Results = folder
		l.StoppedAfter = about.Round
		l.Now = strings.Replace(l.Now, "Stopped without results", fmt.Sprintf("Stopped after round %d", about.Round), 1)
	}
}
