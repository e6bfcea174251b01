package fit

import (
	"slices"

	"consilium/model/ranking"
)

// This file reads studies that earlier releases of the software stored.

// hasReleasedCorrection reports whether a release up to 0.4.0 summed the groups of scores. The fourth sum of a group then counts its
// pairs within hospitals, and is 0 since.
func hasReleasedCorrection(lots []float64) bool {
	for lot := range slices.Chunk(lots, ranking.LotLength) {
		if lot[3] > 0 {
			return true
		}
	}
	return false
}
