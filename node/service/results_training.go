package service

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"consilium/internal/base/panics"
	"consilium/model/curve"
	"consilium/node/results/resultdir"
	"consilium/node/results/training"
	"consilium/node/rounds"
	"consilium/node/study/catalogue"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// A training has results from its first round on. Their AboutFile is marked partial until the study finishes, and permanently if
// the study is stopped.

// Training returns the learning curves of a study from a round on, whether it runs, has finished or was stopped. It returns none
// for a study that does not train, and before its first round of training.
func (s *Service) Training(ctx context.Context, name string, since int) ([]curve.Report, error) {
	var folder resultdir.Folder
	var tracker *training.Tracker
	err := s.withStudy(ctx, name, func(m catalogue.Match) error {
		folder = m.Folder()
		if r := s.running; r != nil && r.study.ID == m.Study.ID {
			tracker = r.tracker.Load()
		}
		return nil
	})
	if err != nil {
		return nil, err
	}

	var reports []curve.Report
	if tracker != nil && (folder.Path == "" || folder.Partial) {
		err = panics.Catch(func() (err error) { reports, err = tracker.Live(); return err })
	} else if folder.Path != "" {
		reports, err = curve.Read(folder.Path)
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
func partialResultsOf(home string, p *proposal.Study) (folder string, about resultdir.About) {
	f := resultdir.Scan(home).Of(p.Name, p.ID.String())
	return f.Path, f.About
}

// track attaches a tracker to a running training, which writes its partial results after each round.
func (s *Service) track(r *runningStudy, cfg *rounds.Config) {
	if r.study.Spec.HasCurve() {
		_, earlier := partialResultsOf(s.hospital.Home, r.study)
		r.life.Resume(max(earlier.Round, 1))

		write := func(at training.Snapshot) error { return s.folders.savePartial(r.study, s.hospital.Roster, at) }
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

// listTraining adds the fields of a training to its listing.
func (s *Service) listTraining(e *catalogue.Entry, l *Listed) {
	p := e.Study
	if l.Trains = p.Spec.HasCurve(); !l.Trains || l.State != proposal.Over && l.Mine != "no" {
		return
	}

	cleaned, _ := s.lifeOf(p).Cleaned()
	l.Saving = isStoppedTraining(p, e.Self) && (!cleaned || s.stopped.isSettling(p))

	if folder := e.Folder(); folder.Why != "" && folder.Round > 0 { // a stopped or aborted training has left a model
		l.Results = folder.Path
		l.StoppedAfter = folder.Round
	}
}
