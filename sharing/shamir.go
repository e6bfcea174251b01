package sharing

import (
	"fmt"
	"slices"
)

// MaxParties is the largest abscissa of a share. Parties are numbered from 1.
const MaxParties = 1 << 10

// Dealer computes Shamir shares (1979) with polynomials of degree below k. It defines a polynomial by its values at the l secrets
// and at k−l seeded parties, whose shares are drawn at random and can therefore be sent as a seed. For fixed secrets, polynomials
// correspond one to one to their values at k−l further points, so the shares are distributed as with random coefficients.
type Dealer struct {
	n       int
	seeded  int         // number of seeded parties, k−l
	offset  int         // the seeded parties follow this one
	weights [][]Element // Lagrange coefficients, for each of the other parties in order
}

// NewDealer returns a dealer for parties 1…n, such that k shares determine l secrets and k−l reveal nothing about them. A single
// secret is the value at 0, and packed secrets (Franklin and Yung, STOC 1992) are the values at −1…−l. The seeded parties are the
// k−l that follow party behind, cyclically. If every party passes its own number as behind, all receive equally many full shares.
func NewDealer(n, k, l, behind int) (*Dealer, error) {
	if k < 1 || k > n || n > MaxParties {
		return nil, fmt.Errorf("deal shares: threshold %d of %d parties violates 1 ≤ k ≤ n ≤ %d", k, n, MaxParties)
	}
	if l < 1 || l > 1 && l >= k {
		return nil, fmt.Errorf("deal shares: %d secrets in a polynomial of %d coefficients leave nothing to chance", l, k)
	}

	d := &Dealer{n: n, seeded: k - l, offset: behind}
	given := SecretsAt(l)
	for i := range d.seeded {
		given = append(given, d.party(i)+1)
	}

	basis := newBasis(given)
	for i := d.seeded; i < n; i++ {
		d.weights = append(d.weights, basis.at(d.party(i)+1))
	}
	return d, nil
}

// party returns the index, from 0, of the i-th party after the offset.
func (d *Dealer) party(i int) int { return (d.offset + i) % d.n }

// Seeded reports whether NewDealer(n, k, l, behind) draws the shares of party x at random: whether x is among the first k−l in
// the cyclic order that starts after party behind.
func Seeded(n, k, l, behind, x int) bool { return (x-1-behind%n+n)%n < k-l }

// Extend computes the shares of the parties that are not seeded. shares has a block for every party, and those of the seeded
// parties are filled. secrets has the l blocks of secrets. All blocks have the same length.
//
// The caller must fill the seeded parties' blocks with uniform elements: if they are left at zero, the other shares are public
// multiples of the secret. [Split] does that.
func (d *Dealer) Extend(shares, secrets [][]Element) {
	given := append(make([][]Element, 0, len(secrets)+d.seeded), secrets...)
	for i := range d.seeded {
		given = append(given, shares[d.party(i)])
	}

	rows := make([][]Element, len(given))
	length := len(secrets[0])
	for from := 0; from < length; from += tileSize {
		to := min(from+tileSize, length)
		for j := range given {
			rows[j] = given[j][from:to]
		}
		for i, weights := range d.weights {
			Weigh(shares[d.party(d.seeded+i)][from:to], weights, rows)
		}
	}
}

// tileSize is the number of values that Extend processes at a time, so that its inputs stay in the first-level cache.
const tileSize = 256

// SecretsAt returns the abscissae of l secrets.
func SecretsAt(l int) []int {
	if l == 1 {
		return []int{0}
	}
	xs := make([]int, l)
	for i := range xs {
		xs[i] = -1 - i
	}
	return xs
}

// Lagrange returns the coefficients λ with f(at) = Σ λᵢ·f(xᵢ), for every polynomial of degree below len(xs). The abscissae are
// public, and must be distinct and in 1…MaxParties.
func Lagrange(xs []int, at int) ([]Element, error) {
	seen := make(map[int]bool, len(xs))
	for _, x := range xs {
		if x < 1 || x > MaxParties {
			return nil, fmt.Errorf("reconstruct: abscissa %d is not in 1…%d", x, MaxParties)
		}
		if seen[x] {
			return nil, fmt.Errorf("reconstruct: abscissa %d is repeated", x)
		}
		seen[x] = true
	}

	return lagrange(xs, at), nil
}

// lagrange is Lagrange without the checks. The abscissae must be distinct, but may be negative.
func lagrange(xs []int, at int) []Element { return newBasis(xs).at(at) }

// basis holds the Lagrange polynomials of k abscissae. Their denominators take O(k²) operations, and each evaluation then takes O(k).
type basis struct {
	xs      []int
	weights []Element // 1/∏(xᵢ−xⱼ) over j ≠ i
}

func newBasis(xs []int) basis {
	b := basis{xs, make([]Element, len(xs))}
	for i, xi := range xs {
		denominator := Element(1)
		for j, xj := range xs {
			if j != i {
				denominator = Mul(denominator, difference(xi, xj))
			}
		}
		b.weights[i] = InvVarTime(denominator) // the abscissae are public
	}
	return b
}

// at evaluates the polynomials at x. The numerator of the i-th is the product of the factors x−xⱼ before i and of those after it.
func (b basis) at(x int) []Element {
	lambda := make([]Element, len(b.xs))
	before := Element(1)
	for i, xi := range b.xs {
		lambda[i] = Mul(b.weights[i], before)
		before = Mul(before, difference(x, xi))
	}

	after := Element(1)
	for i, xi := range slices.Backward(b.xs) {
		lambda[i] = Mul(lambda[i], after)
		after = Mul(after, difference(x, xi))
	}
	return lambda
}

// Dot returns Σ aᵢ·bᵢ over the length of a.
func Dot(a, b []Element) Element {
	sum := Element(0)
	b = b[:len(a)]
	for i := range a {
		sum = Add(sum, Mul(a[i], b[i]))
	}
	return sum
}

// difference returns a−b as a field element.
func difference(a, b int) Element {
	if a >= b {
		return Element(a - b)
	}
	return Prime - Element(b-a)
}
