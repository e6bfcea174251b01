package service

import (
	"context"
	"slices"
	"sync"

	"consilium/internal/base/panics"
	"consilium/model/analysis"
	"consilium/node/results/training"
	"consilium/node/rounds"
)

// Curve is the accuracy of a network on this hospital's own test patients. It never leaves the hospital.
type Curve struct {
	Joint []float64 `json:"joint"` // of the federated model, after each round that this node has seen
	Alone *float64  `json:"alone"` // of a baseline trained on this hospital's patients only; null until it is trained
}

// accuracyLog collects the Curve of a running study.
type accuracyLog struct {
	mu      sync.Mutex
	curve   Curve
	compare comparer // nil until the baseline is trained
}

// watch wraps the work of a study that trains a network, so that each round adds a point to the curve. It also trains the local
// baseline in the background, and gives its metrics to the tracker, if there is one. Other work is returned unchanged.
func (a *accuracyLog) watch(ctx context.Context, work rounds.StudyWork, tracker *training.Tracker) rounds.StudyWork {
	asked, rows := rounds.NetworkInput(work)
	if asked.Weights() == 0 || asked.TrainsPrivately() && !asked.IsAdaptive() { // the schedule of DP-SGD suits no training without noise
		return work
	}

	if tracker != nil && rows.Rows > 0 {
		tracker.AwaitComparison()
	}
	go panics.Catch(func() error { // the study does not depend on this baseline
		metrics, compare := trainBaseline(ctx, work)
		if ctx.Err() != nil {
			return nil
		}
		if tracker != nil && metrics != nil {
			tracker.NoteAlone(metrics)
		}

		a.mu.Lock()
		defer a.mu.Unlock()
		a.compare = compare
		if share, has := metrics["accuracy"]; has {
			a.curve.Alone = &share
		}
		return nil
	})

	q, isExact := work.(rounds.Questions)
	if !isExact {
		return work
	}
	seen := q.Seen
	q.Seen = func(known analysis.Known) {
		if seen != nil {
			seen(known)
		}
		if share, ok := q.Ask.Right(known, rows); ok {
			a.mu.Lock()
			defer a.mu.Unlock()
			a.curve.Joint = append(a.curve.Joint, share)
		}
	}
	return q
}

// snapshot returns a copy of the curve so far, or nil before the first point.
func (a *accuracyLog) snapshot() *Curve {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.curve.Joint == nil {
		return nil
	}
	return &Curve{slices.Clone(a.curve.Joint), a.curve.Alone}
}
