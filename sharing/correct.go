package sharing

import "fmt"

// Correct decodes m points (xᵢ, yᵢ) as a Reed–Solomon codeword of a polynomial of degree below k. It reports which points lie on
// that polynomial, and how many. It corrects up to ⌊(m−k)/2⌋ errors; if no polynomial is within that distance, count is 0.
//
// This is Gao's decoder ("A new algorithm for decoding Reed–Solomon codes", 2003, algorithm 1). Modulo ∏(x−xᵢ), the interpolant of
// all points times the error locator equals the wanted polynomial times the error locator, and the extended Euclidean algorithm
// recovers both. It takes O(m²) multiplications. It is not constant-time, so the values must be public.
func Correct(xs []int, ys []Element, k int) (agrees []bool, count int, err error) {
	m := len(xs)
	if k < 1 || m < k || len(ys) != m {
		return nil, 0, fmt.Errorf("correct points: %d points do not fit the threshold %d, or their values", m, k)
	}
	if _, err := Lagrange(xs, 0); err != nil {
		return nil, 0, err // abscissae out of range or repeated
	}

	agrees = make([]bool, m)
	found := decodeGao(xs, ys, k)
	// More than k coefficients mean that decoding has failed.
	if len(found) > k {
		return agrees, 0, nil
	}

	for i, x := range xs {
		if agrees[i] = found.eval(Element(x)) == ys[i]; agrees[i] {
			count++
		}
	}

	// With more than (m−k)/2 points off the polynomial, another one might fit as well.
	if 2*(m-count) > m-k {
		clear(agrees)
		return agrees, 0, nil
	}
	return agrees, count, nil
}

// decodeGao runs the extended Euclidean algorithm until the remainder's degree is below (m+k)/2, and divides the remainder by the
// error locator. If decoding fails, it returns a polynomial of degree k or more.
func decodeGao(xs []int, ys []Element, k int) polynomial {
	vanishing, interpolant := interpolation(xs, ys)

	// Invariant: r ≡ v·interpolant modulo the vanishing polynomial, for both pairs. At the end, v1 is the error locator.
	r0 := vanishing
	r1 := interpolant.trim()
	var v0 polynomial
	v1 := polynomial{1}
	for 2*(len(r1)-1) >= len(xs)+k {
		quotient, remainder := r0.divide(r1)
		r0 = r1
		r1 = remainder
		v0, v1 = v1, v0.minusProduct(quotient, v1)
	}

	found, remainder := r1.divide(v1)
	if len(remainder) > 0 {
		return vanishing
	}
	return found
}

// polynomial lists coefficients in ascending order of degree, without trailing zeros.
type polynomial []Element

func (p polynomial) trim() polynomial {
	for len(p) > 0 && p[len(p)-1] == 0 {
		p = p[:len(p)-1]
	}
	return p
}

func (p polynomial) eval(x Element) Element {
	y := Element(0)
	for i := len(p) - 1; i >= 0; i-- {
		y = Add(Mul(y, x), p[i])
	}
	return y
}

// divide returns the quotient and the remainder of p by d, which must not be zero.
func (p polynomial) divide(d polynomial) (quotient, remainder polynomial) {
	remainder = append(polynomial{}, p...)
	if len(p) < len(d) {
		return nil, remainder.trim()
	}

	quotient = make(polynomial, len(p)-len(d)+1)
	lead := InvVarTime(d[len(d)-1])
	for i := len(quotient) - 1; i >= 0; i-- {
		factor := Mul(remainder[i+len(d)-1], lead)
		quotient[i] = factor
		for j, c := range d {
			remainder[i+j] = Sub(remainder[i+j], Mul(factor, c))
		}
	}
	return quotient.trim(), remainder[:len(d)-1].trim()
}

// minusProduct returns p − a·b.
func (p polynomial) minusProduct(a, b polynomial) polynomial {
	out := make(polynomial, max(len(p), len(a)+len(b)))
	copy(out, p)
	for i, x := range a {
		for j, y := range b {
			out[i+j] = Sub(out[i+j], Mul(x, y))
		}
	}
	return out.trim()
}

// interpolation returns the vanishing polynomial ∏(x−xᵢ) and the interpolant of all points, which it builds in Newton's form.
func interpolation(xs []int, ys []Element) (vanishing, interpolant polynomial) {
	vanishing = polynomial{1}
	interpolant = make(polynomial, len(xs))
	for i, x := range xs {
		at := Element(x)
		// The vanishing polynomial is zero at all earlier points, so adding a multiple of it fits the new point without moving them.
		step := Mul(Sub(ys[i], interpolant.eval(at)), InvVarTime(vanishing.eval(at)))
		for j, c := range vanishing {
			interpolant[j] = Add(interpolant[j], Mul(step, c))
		}

		// Multiply the vanishing polynomial by x − xᵢ.
		vanishing = append(vanishing, 0)
		for j := len(vanishing) - 1; j > 0; j-- {
			vanishing[j] = Sub(vanishing[j-1], Mul(at, vanishing[j]))
		}
		vanishing[0] = Sub(0, Mul(at, vanishing[0]))
	}
	return vanishing, interpolant
}
