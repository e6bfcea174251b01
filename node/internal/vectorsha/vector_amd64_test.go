//go:build !purego

package vectorsha

import "testing"

func TestTheOtherImplementationGivesTheSameHashes(t *testing.T) {
	if !hasVectors {
		t.Skip("this processor has no AVX-512")
	}

	useVectors = !useVectors
	defer func() { useVectors = !useVectors }()
	compareLeaves(t)
}
