package driver

import "consilium/protocol"

// Each hospital's noise has a fixed variance, and its update is scaled so that the noise of the round's minimum set, without the
// malicious and the colluding hospitals, is what the study was charged for. The study's floor is about half of the federation, so
// sums over all hospitals would have far more noise than they need. A training by DP-SGD therefore raises the minimum of each round to
// nearly the size of the last revealed set, and repeats a round that falls short of it at the floor.
//
// The guarantee does not depend on how the minimum was chosen, not even if others have supplied the position. The same number scales
// this hospital's update and is the Smallest of the round's description, to which all deals are bound, and no honest hospital helps to
// open a smaller set than its description says.

// Surplus returns by how many hospitals the minimum set of the first attempt at this step exceeds the floor, which is the smallest
// set that the roster and the study allow. A tenth of the last set may drop out without costing a retry. It is 0 except in a private
// training.
func (s Step) Surplus(floor int) int { return max(0, s.LastSet-s.LastSet/10-floor) }

// floor returns the smallest set that any round of a step may reveal.
func (s Description) floor(t protocol.Thresholds, step Step) int {
	return max(s.Thresholds(t).SmallestSet(), s.smallestSet(step))
}

// Surplus returns by how many hospitals the minimum set of a round exceeds the floor, after tries rounds without a sum.
func (s Description) Surplus(t protocol.Thresholds, step Step, tries uint32) int {
	if tries > 0 {
		return 0
	}
	return step.Surplus(s.floor(t, step))
}
