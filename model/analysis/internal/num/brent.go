package num

import "math"

// Brent finds a root of f between two points at which its signs differ (Brent 1973, Algorithms for Minimization without Derivatives, 4).
// It takes the same steps as R's uniroot, with the same loose tolerance of about 10⁻⁴, on purpose: a user who compares an answer with
// R's then sees the same digits.
func Brent(f func(float64) float64, from, to float64) float64 {
	const epsilon = 0x1p-52
	tolerance := math.Pow(epsilon, 0.25)
	a, b := from, to // b is the best point, a the one before it, and c has the other sign
	fa := f(a)
	fb := f(b)
	c := a
	fc := fa
	if fa == 0 {
		return a
	}

	for range 1000 {
		before := b - a
		if math.Abs(fc) < math.Abs(fb) {
			a, b, c = b, c, b
			fa, fb, fc = fb, fc, fb
		}

		least := 2*epsilon*math.Abs(b) + tolerance/2
		step := (c - b) / 2
		if math.Abs(step) <= least || fb == 0 {
			break
		}
		if math.Abs(before) >= least && math.Abs(fa) > math.Abs(fb) {
			step = interpolate(a, b, c, fa, fb, fc, before, least)
		}

		if math.Abs(step) < least {
			step = math.Copysign(least, step)
		}

		a = b
		fa = fb
		b += step
		if fb = f(b); fb > 0 == (fc > 0) && fb != 0 {
			c = a
			fc = fa
		}
	}

	return b
}

// interpolate returns the step p/q of the secant method, or of inverse quadratic interpolation if there are three points. It bisects
// instead if that step goes more than three quarters of the way to c, or is not less than half the step before.
func interpolate(a, b, c, fa, fb, fc, before, least float64) float64 {
	var p, q float64
	way := c - b
	if a == c {
		p, q = way*fb/fa, 1-fb/fa
	} else {
		u := fa / fc
		v := fb / fc
		w := fb / fa
		p, q = w*(way*u*(u-v)-(b-a)*(v-1)), (u-1)*(v-1)*(w-1)
	}

	if p > 0 {
		q = -q
	} else {
		p = -p
	}

	if p < 0.75*way*q-math.Abs(least*q)/2 && p < math.Abs(before*q/2) {
		return p / q
	}
	return way / 2
}
