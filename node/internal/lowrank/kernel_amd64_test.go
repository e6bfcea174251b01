//go:build !purego

package lowrank

import "testing"

func TestProductsHaveTheSameBitsWithoutAVX512(t *testing.T) {
	if !hasAVX512 {
		t.Skip("the other tests already run without it")
	}

	hasAVX512 = false
	defer func() { hasAVX512 = true }()
	TestProductsHaveTheBitsOfThePlainLoop(t)
}
