package service

import (
	"context"
	"errors"

	"consilium/internal/base/panics"
	"consilium/model/analysis"
	"consilium/model/curve"
	"consilium/node/job"
	"consilium/node/rounds"
	"consilium/node/store/studyfiles"
	"consilium/node/study/proposal"
)

// A network's results compare it with a baseline that has learned from this hospital's patients alone. That trains beside the rounds, and
// is usually ready at their end. If it is not, or the hospital has missed the end, aloneQueue makes up for it. Nothing of it is sent.

// compareAtEnd notes the comparison with a study's final state, if the baseline is ready.
func (r *runningStudy) compareAtEnd(state []byte) {
	r.accuracy.mu.Lock()
	compare := r.accuracy.compare
	r.accuracy.mu.Unlock()

	if tracker := r.tracker.Load(); compare != nil && tracker != nil {
		_ = panics.Catch(func() error { tracker.NoteComparison(compare(state)); return nil }) // after a panic it stays due
	}
}

// comparer compares a baseline with the network in a final state. It returns the number of their question, and no figures on failure.
type comparer func(state []byte) (question int, found curve.Own)

// trainBaseline trains the first classifier of some work alone. metrics is nil if there is none, or its training fails.
func trainBaseline(ctx context.Context, work rounds.StudyWork) (metrics map[string]float64, compare comparer) {
	asked, rows := rounds.NetworkInput(work)
	alone, isTrained := asked.ScoreAlone(ctx, rows)

	return alone.Metrics, func(state []byte) (int, curve.Own) {
		var known analysis.Known
		if !isTrained || known.UnmarshalBinary(state) != nil {
			return 0, curve.Own{}
		}
		return alone.Question, curve.Compare(asked.ScoreChosen(known, rows), alone)
	}
}

// compareLater trains the baseline of a finished study, and adds the comparison to its results. A failure is final.
func (s *Service) compareLater(ctx context.Context, place job.Place, p *proposal.Study, state []byte) error {
	var question int
	var found curve.Own
	j, failure := job.New(ctx, place, p.Spec, "")
	if failure == nil {
		_, compare := trainBaseline(ctx, j.Work)
		question, found = compare(state)
	} else { // the error may describe the table
		failure = errors.New("the patients can no longer be read as in the training")
	}

	s.folders.Lock()
	defer s.folders.Unlock()
	if ctx.Err() != nil || studyfiles.IsDeleted(s.hospital.StudyDir(p.Hash)) {
		return nil
	}
	source := sourceOf(s.hospital, p, place.Roster)
	return errors.Join(failure, source.AddComparison(resultsOf(place.Home, p), state, question, found))
}
