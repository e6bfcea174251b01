// Package sum takes one secure sum on a hospital node. examples/secure-sum takes many, with the smaller package secagg.
package sum

import (
	"context"

	"consilium/node"
	"consilium/node/rounds"
)

// secureSum adds a vector to those of the other members, who call it too, and returns the sum and whose vectors it includes.
func secureSum(ctx context.Context, home string, vector []int64) ([]int64, []string, error) {
	h, err := node.Open(home, node.Options{}) // a home that `found` or `join` has made
	if err != nil {
		return nil, nil, err
	}
	defer h.Close()

	return rounds.Sum(ctx, h, "pilot", vector, 1000) // no value exceeds 1000
}
