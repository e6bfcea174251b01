package dishonest

import (
	"consilium/protocol/spdz"
	"consilium/sharing/wide"
)

// This file holds the local linear algebra on spdz.Shares. A MAC is linear in its value, so each function applies the same map to the
// shares of the values and of the MACs, and sends nothing.

func newShares(count int) spdz.Shares {
	return spdz.Shares{Value: make([]wide.Element, count), MAC: make([]wide.Element, count)}
}

func addTo(a, b spdz.Shares) {
	wide.AddTo(a.Value, b.Value)
	wide.AddTo(a.MAC, b.MAC)
}

func subFrom(a, b spdz.Shares) {
	wide.SubTo(a.Value, b.Value)
	wide.SubTo(a.MAC, b.MAC)
}

// accumulate adds factor·b to a.
func accumulate(a spdz.Shares, factor wide.Element, b spdz.Shares) {
	wide.Accumulate(a.Value, factor, b.Value)
	wide.Accumulate(a.MAC, factor, b.MAC)
}

// part returns a view of the shares [from, to). Appending to it does not overwrite s.
func part(s spdz.Shares, from, to int) spdz.Shares {
	return spdz.Shares{Value: s.Value[from:to:to], MAC: s.MAC[from:to:to]}
}

func join(a, b spdz.Shares) spdz.Shares {
	return spdz.Shares{Value: append(a.Value, b.Value...), MAC: append(a.MAC, b.MAC...)}
}

func transposed(a spdz.Shares, rows, cols int) spdz.Shares {
	r := newShares(rows * cols)
	wide.Transpose(r.Value, a.Value, rows, cols)
	wide.Transpose(r.MAC, a.MAC, rows, cols)
	return r
}

// publicTimes returns the product of a public rows×inner matrix and a shared inner×cols matrix.
func publicTimes(public []wide.Element, b spdz.Shares, rows, inner, cols int) spdz.Shares {
	r := newShares(rows * cols)
	wide.MatMul(r.Value, public, b.Value, rows, inner, cols)
	wide.MatMul(r.MAC, public, b.MAC, rows, inner, cols)
	return r
}

// timesPublic returns the product of a shared rows×inner matrix and a public inner×cols matrix.
func timesPublic(a spdz.Shares, public []wide.Element, rows, inner, cols int) spdz.Shares {
	r := newShares(rows * cols)
	wide.MatMul(r.Value, a.Value, public, rows, inner, cols)
	wide.MatMul(r.MAC, a.MAC, public, rows, inner, cols)
	return r
}
