package disclosure

import "math/rand/v2"

// This file is a private threshold test. A group that a study defines by its own condition can be scattered: one or two patients at each
// of many hospitals, which [SizeOf] reports as zero. Their total may be revealed only if it is large enough, or it would show whether a
// described person is there. One sum of matrices reveals the total if it reaches a threshold, and nothing otherwise.
//
// Each hospital has two places for such patients. For each empty place it adds a random rank-one matrix u·vᵀ of order n, over a prime
// field. With e empty places in all, the sum is U·V, where U has e random columns and V e random rows. If e < n, which means many
// patients, its rank is e. If e ≥ n, V has full rank but for a chance of one in a million, and U·V is then uniformly random, whatever e
// is. So the sum reveals its rank and nothing else (Ishai, Kushilevitz 2000, "Randomizing polynomials").

// Places is how many patients a hospital can have without revealing that it has any.
const Places = hidden

const (
	field = 2097143 // a prime
	masks = 1 << 21 // multiples of it that hide all but the remainder; sums of 1,000 hospitals stay below 2⁵³
)

// Empty returns a hospital's contribution for that many empty places: a sum of random rank-one matrices, row by row.
func Empty(places, order int, random *rand.Rand) []float64 {
	part := make([]float64, order*order)
	for range places {
		u, v := make([]uint64, order), make([]uint64, order)
		for i := range order {
			u[i] = random.Uint64N(field)
			v[i] = random.Uint64N(field)
		}
		for i := range part {
			part[i] += float64(u[i/order] * v[i%order] % field)
		}
	}

	// Secure aggregation adds integers, not field elements. A random multiple of the prime masks the carries of that sum.
	for i, x := range part {
		part[i] = float64(uint64(x)%field + field*random.Uint64N(masks))
	}
	return part
}

// EmptyIn returns the number of empty places at all hospitals, capped at order, from the sum of their [Empty]. That is the rank of the
// sum over the field, found by Gaussian elimination.
func EmptyIn(sum []float64, order int) (rank int) {
	m := make([]uint64, len(sum))
	for i, x := range sum {
		m[i] = uint64(x) % field
	}
	row := func(i int) []uint64 { return m[i*order : (i+1)*order] }
	for column := range order {
		pivot := rank
		for pivot < order && row(pivot)[column] == 0 {
			pivot++
		}
		if pivot == order {
			continue
		}
		for j := range order {
			row(rank)[j], row(pivot)[j] = row(pivot)[j], row(rank)[j]
		}
		inverse := power(row(rank)[column], field-2)
		for i := rank + 1; i < order; i++ {
			factor := row(i)[column] * inverse % field
			for j := range order {
				row(i)[j] = (row(i)[j] + (field-factor)*row(rank)[j]) % field
			}
		}
		rank++
	}
	return rank
}

// power returns xⁿ in the field. By Fermat's little theorem, n = field−2 gives the inverse of x.
func power(x, n uint64) uint64 {
	result := uint64(1)
	for ; n > 0; n /= 2 {
		if n%2 == 1 {
			result = result * x % field
		}
		x = x * x % field
	}
	return result
}
