package nnet

import (
	"fmt"
	"slices"

	"consilium/model/analysis/internal/adaptive"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/privacy"
)

// This file reads the private networks of releases 0.12.0 to 0.19.0, which have revisions 1 to 5. Up to revision 3, those with hidden
// layers took only their features from package adaptive, were trained by DP-SGD, and ended with a sum of their metrics.

var errRetiredRevision = fmt.Errorf("nnet no longer trains with adaptive = TRUE below revision %d: write revision = %[1]d, as --outcome "+
	"now does, which gives truer risks at the same cost", Revision)

// isLayered reports whether the network is such a one with hidden layers.
func (n Network) isLayered() bool { return n.Adaptive.IsPlain() && n.shape.Hidden != nil }

// calibrateLayers returns the mechanism for which it was charged.
func (n Network) calibrateLayers(s privacy.Settings) (*privacy.SGD, error) {
	s.Rounds = n.Rounds
	s.Setup = 0.32
	return privacy.Calibrate(s)
}

// fitsLayers reports false if a state lacks the weights of such layers.
func (n Network) fitsLayers(state engine.State, f adaptive.Fit) bool {
	n.shape.Inputs = f.Features()
	return !n.isLayered() || !f.IsScaled() || len(state[fit.KeyWeights]) == n.shape.Size()
}

func (n Network) hasFinishedLayers(state engine.State) bool {
	return n.isLayered() && (state[keyMeasured] != nil || state[keyDiverged] != nil)
}

// storedLayers returns their sizes, activation and weights.
func (n Network) storedLayers(state engine.State) (hidden []int, activation string, weights []float64) {
	return n.shape.Hidden, "tanh", slices.Clone(state[fit.KeyWeights])
}

// storedQuality returns the figures of their last sum, which are 0 before it, or if the noise has hidden them.
func storedQuality(state engine.State) (q adaptive.Quality) {
	if measured := state[keyMeasured]; len(measured) == 4 {
		q = adaptive.Quality{Loss: measured[0], Accuracy: measured[1], Expected: measured[2], Observed: measured[3]}
	}
	return q
}
