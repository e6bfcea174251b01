package sharing

import "fmt"

// MaxParties limits the abscissae: the roster's numbers are 1…MaxParties.
const MaxParties = 1 << 10

// Dealer shares secrets (Shamir 1979) by polynomials of degree below k. A polynomial is given by its values at the secrets and at
// some parties. The shares of these parties are drawn at random, and can therefore be sent as a seed. With fixed secrets there is
// a bijection between polynomials and their values at k−l further points. So the shares have the same distribution as with random
// coefficients.
type Dealer struct {
	n       int
	seeded  int
	behind  int
	weights [][]Element // of the given values, for each other party, in order
}

// NewDealer deals to parties 1…n, so that k shares determine l secrets, and k−l reveal nothing about them. A single secret is at
// 0. Several are packed into one polynomial (Franklin and Yung, STOC 1992), at −1…−l. The k−l parties after number behind have
// random shares, where 1 follows n. If every party deals with its own number as behind, all get equally many shares that are not
// seeds.
func NewDealer(n, k, l, behind int) (*Dealer, error) {
	if k < 1 || k > n || n > MaxParties {
		return nil, fmt.Errorf("deal shares: threshold %d of %d parties", k, n)
	}
	if l < 1 || l > 1 && l >= k {
		return nil, fmt.Errorf("deal shares: %d secrets in a polynomial of %d coefficients leave nothing to chance", l, k)
	}
	d := &Dealer{n: n, seeded: k - l, behind: behind}
	given := SecretsAt(l)
	for i := range d.seeded {
		given = append(given, d.party(i)+1)
	}
	for i := d.seeded; i < n; i++ {
		d.weights = append(d.weights, lagrange(given, d.party(i)+1))
	}
	return d, nil
}

// party returns the index, from 0, of the i-th party after behind.
func (d *Dealer) party(i int) int { return (d.behind + i) % d.n }

// Seeded reports whether NewDealer(n, k, l, behind) draws the shares of party x at random.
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
	for from := 0; from < length; from += tile {
		to := min(from+tile, length)
		for j := range given {
			rows[j] = given[j][from:to]
		}
		for i, weights := range d.weights {
			Weigh(shares[d.party(d.seeded+i)][from:to], weights, rows)
		}
	}
}

// tile is how many values of all parties are processed at a time. So the inputs stay in the first-level cache.
const tile = 256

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
// public roster numbers. It refuses 0, a repeated one, and one above MaxParties.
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

// lagrange does the same for abscissae that are known to differ.
func lagrange(xs []int, at int) []Element {
	lambda := make([]Element, len(xs))
	for i, xi := range xs {
		num, den := Element(1), Element(1)
		for j, xj := range xs {
			if j != i {
				num = Mul(num, difference(at, xj))
				den = Mul(den, difference(xi, xj))
			}
		}
		lambda[i] = Mul(num, InvVarTime(den))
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

func difference(a, b int) Element {
	if a >= b {
		return Element(a - b)
	}
	return Prime - Element(b-a)
}
