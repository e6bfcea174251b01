package fit

import (
	"slices"

	"consilium/model/ranking"
)

// This file reads studies that earlier releases of the software stored.

// hasReleasedCorrection reports whether a release up to 0.4.0 summed the groups of scores. The fourth sum of a group then counts its
// pairs within hospitals, and is 0 since.
func hasReleasedCorrection(groups []float64) bool {
	for group := range slices.Chunk(groups, ranking.LotLength) {
		if group[3] > 0 {
			return true
		}
	}
	return false
}
