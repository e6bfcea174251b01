package service

import (
	"context"
	"slices"
	"sync"

	"consilium/internal/base/panics"
	"consilium/model/analysis"
	"consilium/node/internal/training"
	"consilium/node/rounds"
)

// Curve says how well a network predicts this hospital's own test patients: the share of right predictions after each round.
// Only people here read it.
type Curve struct {
	Joint []float64 `json:"joint"` // after each round that this node has seen
	Alone *float64  `json:"alone"` // of one that learns from this hospital's patients only; null before that has learned
}

// trial makes the curve of a study while that runs.
type trial struct {
	mu    sync.Mutex
	curve Curve
}

// watch has each round of a study with a network add to the curve. It also gives the tracker, if there is one, the accuracy of
// this hospital alone.
func (t *trial) watch(ctx context.Context, work rounds.Work, tracker *training.Tracker) rounds.Work {
	q, asks := work.(rounds.Questions)
	if !asks || q.Ask.Weights() == 0 {
		return work
	}
	rows := q.Rows
	go panics.Catch(func() error { // the study does not depend on this baseline
		if share, ok := q.Ask.RightAlone(ctx, rows); ok {
			if tracker != nil {
				tracker.NoteAlone(share)
			}
			t.mu.Lock()
			defer t.mu.Unlock()
			t.curve.Alone = &share
		}
		return nil
	})
	seen := q.Seen
	q.Seen = func(known analysis.Known) {
		if seen != nil {
			seen(known)
		}
		if share, ok := q.Ask.Right(known, rows); ok {
			t.mu.Lock()
			defer t.mu.Unlock()
			t.curve.Joint = append(t.curve.Joint, share)
		}
	}
	return q
}

// now returns the curve so far, or nil.
func (t *trial) now() *Curve {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.curve.Joint == nil {
		return nil
	}
	return &Curve{slices.Clone(t.curve.Joint), t.curve.Alone}
}
