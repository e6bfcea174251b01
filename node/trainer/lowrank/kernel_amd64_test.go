//go:build !purego

package lowrank

import (
	"testing"

	"consilium/internal/test/long"
)

func TestProductsHaveTheSameBitsWithoutAVX512(t *testing.T) {
	if !hasAVX512 {
		long.SkipInapplicable(t, "the other tests already run without it")
	}

	hasAVX512 = false
	defer func() { hasAVX512 = true }()
	TestProductsHaveTheBitsOfThePlainLoop(t)
}
