package keygen

import (
	"math/big"
	"math/bits"
	"slices"

	"consilium/paillier"
)

// This file has faster forms of some functions of math/big. They are variable-time, and only for public numbers.

// jacobi returns big.Jacobi(x, n), for x ≥ 0 and an odd n > 0. It shortens both numbers by the division steps of Bernstein and Yang
// (2019), with sums instead of differences, so that they stay positive. That variant has no proven bound on its steps. But each step
// preserves the symbol up to a known sign, so the loop may stop anywhere, and math/big does the rest.
func jacobi(x, n *big.Int) int {
	top := new(big.Int).Set(x)
	bottom := new(big.Int).Set(n)
	steps := divisionSteps{sign: 1, credit: -1}
	var factor big.Int
	var terms [4]big.Int

	for range 4 * n.BitLen() / stepsPerWord {
		if top.BitLen() <= bits.UintSize {
			break
		}

		matrix := steps.next(uint(top.Bits()[0]), uint(bottom.Bits()[0]))
		for i, v := range []*big.Int{top, bottom, top, bottom} {
			terms[i].Mul(v, factor.SetUint64(uint64(matrix[i])))
		}
		top.Rsh(top.Add(&terms[0], &terms[1]), stepsPerWord)
		bottom.Rsh(bottom.Add(&terms[2], &terms[3]), stepsPerWord)
	}
	return steps.sign * big.Jacobi(top, bottom)
}

// stepsPerWord is the number of division steps that the lowest words determine. Each step uses up a bit, and the last still needs
// the residues modulo 8.
const stepsPerWord = bits.UintSize - 4

// divisionSteps is the state that jacobi carries from one word to the next.
type divisionSteps struct {
	sign   int // of the original symbol, relative to (top/bottom)
	credit int // halvings of top before the two may be swapped again; −δ in the paper
}

// next takes stepsPerWord steps on the lowest words of two numbers, and returns their transition matrix m. Divided by
// 2^stepsPerWord, m[0]·top + m[1]·bottom is the new top, and m[2]·top + m[3]·bottom the new bottom.
func (d *divisionSteps) next(top, bottom uint) [4]uint {
	m := [4]uint{1, 0, 0, 1}
	for left := stepsPerWord; left > 0; {
		if top&1 == 1 {
			if d.credit < 0 {
				top, bottom = bottom, top
				m = [4]uint{m[2], m[3], m[0], m[1]}
				d.credit = -d.credit
				d.sign *= 1 - int(top&bottom&2) // quadratic reciprocity: −1 if both are 3 mod 4
			}
			top += bottom
			m[0] += m[2]
			m[1] += m[3]
		}

		twos := min(bits.TrailingZeros(top), left)
		top >>= twos
		m[2] <<= twos
		m[3] <<= twos
		d.sign *= 1 - int(bottom^bottom>>1)&(twos<<1)&2 // −1 if twos is odd and bottom is ±3 mod 8
		d.credit -= twos
		left -= twos
	}
	return m
}

// longMod returns x mod n, for an x ≥ 0 that is many times as long. It replaces most of the division by products, which are faster.
func longMod(x, n *big.Int) *big.Int {
	words := 4 * len(n.Bits())
	power := new(big.Int).Lsh(one, uint(words*bits.UintSize))
	rest := fold(x, n, words, power.Mod(power, n))
	return rest.Mod(rest, n)
}

// fold returns a number of little more than that many words that is congruent to x modulo n. power is the place value of the next
// word, modulo n.
func fold(x, n *big.Int, words int, power *big.Int) *big.Int {
	if len(x.Bits()) > 2*words {
		square := new(big.Int).Mul(power, power)
		x = fold(x, n, 2*words, square.Mod(square, n))
	}

	// Both halves share the memory of x, and are only read.
	at := min(words, len(x.Bits()))
	low := new(big.Int).SetBits(x.Bits()[:at])
	high := new(big.Int).SetBits(x.Bits()[at:])

	sum := new(big.Int).Mul(high, power)
	return sum.Add(sum, low)
}

// allUnits reports whether all numbers are coprime to n, with one gcd.
func allUnits(numbers []*big.Int, n *big.Int) bool {
	product := big.NewInt(1)
	for _, v := range numbers {
		product.Mod(product.Mul(product, v), n)
	}
	return new(big.Int).GCD(nil, nil, product, n).Cmp(one) == 0
}

// anyPrimePair reports whether both odd numbers of some pair pass ProbablyPrime(0). That implies Fermat's test to base 2, by which
// the vector kernel first discards nearly all pairs.
func anyPrimePair(pairs [][2]*big.Int) bool {
	for which := range 2 {
		var moduli []*big.Int
		var bases [][]*big.Int
		var exponents [][]byte
		for _, pair := range pairs {
			moduli = append(moduli, pair[which])
			bases = append(bases, []*big.Int{big.NewInt(2)})
			exponents = append(exponents, new(big.Int).Sub(pair[which], one).Bytes())
		}

		var left [][2]*big.Int
		for i, power := range paillier.PowersModulo(moduli, bases, exponents) {
			if power[0].Cmp(one) == 0 {
				left = append(left, pairs[i])
			}
		}
		pairs = left
	}
	return slices.ContainsFunc(pairs, func(pair [2]*big.Int) bool { return pair[0].ProbablyPrime(0) && pair[1].ProbablyPrime(0) })
}
