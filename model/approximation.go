package model

import (
	"errors"
	"fmt"
	"math"
	"strings"
)

// MaxDegree limits the degree of an Approximation. Beyond it, the change from orthogonal polynomials to powers costs more digits
// than the degree gains.
const MaxDegree = 21

// ApproximationSettings say which polynomial to compute.
type ApproximationSettings struct {
	Function string // a name of CurveNames
	Method   string // a name of ApproximationMethods
	Low      float64
	High     float64 // the interval; Low < High
	Degree   int     // 1…MaxDegree
}

// Approximation is a polynomial that approximates an activation function on an interval. Secret shares can only be added and multiplied,
// so a network that is trained on them needs one in place of the function.
type Approximation struct {
	ApproximationSettings
	Curve Curve
	// Polynomial has powers of t = x/B, B = max(|Low|, |High|), so that its
	// coefficients are of order one.
	Polynomial Polynomial
	MaxError   float64 // largest |polynomial − curve| on the interval
	MaxErrorAt float64 // and where that is
	// Outside is |polynomial − curve| at the worse of two places, half a width beyond each end of the interval. It shows what
	// happens to a value that leaves the interval.
	Outside float64
}

// ApproximationMethods lists the ways to compute a polynomial:
//
//   - the Taylor series about 0;
//   - interpolation at Chebyshev's points;
//   - the truncated Chebyshev series, which has the smallest mean square of the error with the weight 1/√(1−u²) on [−1, 1];
//   - the smallest mean square, with the same weight everywhere;
//   - the smallest largest error (Remez).
func ApproximationMethods() []string {
	return []string{"taylor", "interpolation", "chebyshev", "least-squares", "minimax"}
}

// Limits of an interval: its least width, and how far from 0 it may end.
const (
	minWidth = 1e-3
	maxBound = 1e6
)

// seriesPlaces is the number of places from which a Chebyshev series is computed. The result is exact to float64 for functions
// that are smooth on an interval of a hundred.
const seriesPlaces = 400

// Approximate computes the polynomial.
func Approximate(s ApproximationSettings) (*Approximation, error) {
	curve, err := NewCurve(s.Function)
	if err != nil {
		return nil, err
	}
	switch {
	case !(s.Low < s.High):
		return nil, fmt.Errorf("the interval [%v, %v] is empty: the lower end comes first", s.Low, s.High)
	case s.High-s.Low < minWidth || max(-s.Low, s.High) > maxBound:
		return nil, fmt.Errorf("the interval [%v, %v] must be at least %v wide and lie within ±%v", s.Low, s.High, minWidth, maxBound)
	case s.Degree < 1 || s.Degree > MaxDegree:
		return nil, fmt.Errorf("degree %d is out of range: it must be from 1 to %d", s.Degree, MaxDegree)
	}
	bound := max(math.Abs(s.Low), math.Abs(s.High))
	middle := (s.Low + s.High) / 2
	half := (s.High - s.Low) / 2
	on := func(u float64) float64 { return curve.At(middle + half*u) } // the curve in u ∈ [−1, 1], where x = middle + half·u
	var powers, series []float64                                       // coefficients of powers of t, and of Chebyshev polynomials in u
	switch s.Method {
	case "taylor":
		if curve.taylor == nil {
			return nil, fmt.Errorf("%s has no Taylor series about 0; use least-squares or minimax", s.Function)
		}
		powers = curve.taylor(s.Degree)
		for i := range powers {
			powers[i] *= math.Pow(bound, float64(i))
		}
	case "interpolation":
		series = interpolate(on, s.Degree)
	case "chebyshev":
		// The leading coefficients of a far finer interpolant are those of the series.
		series = interpolate(on, seriesPlaces)[:s.Degree+1]
	case "least-squares":
		// Interpolating a polynomial of this degree is exact, and only changes it to the Chebyshev basis.
		series = interpolate(leastSquaresFit(on, s.Degree), s.Degree)
	case "minimax":
		if series, err = remez(on, s.Degree); err != nil {
			return nil, err
		}
	default:
		return nil, fmt.Errorf("unknown method %q; expected one of %s", s.Method, strings.Join(ApproximationMethods(), ", "))
	}
	if series != nil {
		powers = substitute(chebyshevPowers(series), bound/half, -middle/half) // u = (bound·t − middle)/half
	}
	a := &Approximation{ApproximationSettings: s, Curve: curve, Polynomial: Polynomial{Interval: bound, Coefficients: tidy(powers)}}
	a.measure()
	return a, nil
}

// tidy sets coefficients to zero that differ from it only by rounding, such as the even powers of an odd curve.
func tidy(powers []float64) []float64 {
	largest := 0.0
	for _, c := range powers {
		largest = max(largest, math.Abs(c))
	}
	for i, c := range powers {
		if math.Abs(c) < 1e-12*largest {
			powers[i] = 0
		}
	}
	return powers
}

// measure fills in the errors, at 4,001 places.
func (a *Approximation) measure() {
	a.MaxErrorAt = a.Low
	places := a.Places(4000)
	for i, e := range a.Errors(places) {
		if e = math.Abs(e); e > a.MaxError {
			a.MaxError = e
			a.MaxErrorAt = places[i]
		}
	}
	half := (a.High - a.Low) / 2
	outside := a.Errors([]float64{a.Low - half, a.High + half})
	a.Outside = max(math.Abs(outside[0]), math.Abs(outside[1]))
}

// Places returns steps+1 evenly spaced points, including both ends of the interval.
func (a *Approximation) Places(steps int) []float64 {
	places := make([]float64, steps+1)
	for i := range places {
		places[i] = a.Low + (a.High-a.Low)*float64(i)/float64(steps)
	}
	return places
}

// Errors returns polynomial − curve at the places.
func (a *Approximation) Errors(places []float64) []float64 {
	errors := make([]float64, len(places))
	for i, x := range places {
		y, _ := a.Polynomial.At(x)
		errors[i] = y - a.Curve.At(x)
	}
	return errors
}

// InPowersOfX returns the coefficients of powers of x itself.
func (a *Approximation) InPowersOfX() []float64 {
	out := make([]float64, len(a.Polynomial.Coefficients))
	for i, c := range a.Polynomial.Coefficients {
		out[i] = c / math.Pow(a.Polynomial.Interval, float64(i))
	}
	return out
}

// ErrNoFixedPoint says that no usual number of fractional bits is enough.
var ErrNoFixedPoint = errors.New("no fixed-point format with up to 60 fractional bits is precise enough")

// FixedPointNeed says what an approximation needs of fixed-point arithmetic.
type FixedPointNeed struct {
	FractionBits int // f: rounding adds at most a tenth of the approximation's own error
	WholeBits    int // of the largest value in Horner's rule, without its sign
	ProductBits  int // of a product before truncation, sign included
}

// FixedPoint returns what Horner's rule in t = x/B needs. It assumes that each coefficient is rounded to the nearest, and that t
// is off by one unit in the last place. So is each product, since truncation on shares rounds up or down by chance.
func (a *Approximation) FixedPoint() (FixedPointNeed, error) {
	return a.fixedPoint(a.Polynomial.Coefficients, 1/a.Polynomial.Interval)
}

// FixedPointOfX returns the same for Horner's rule in powers of x itself.
func (a *Approximation) FixedPointOfX() (FixedPointNeed, error) {
	return a.fixedPoint(a.InPowersOfX(), 1)
}

// fixedPoint sizes the fixed point for a polynomial in scale·x. With f fractional bits the rounding error is at most worst·2⁻ᶠ, and f
// is the least for which that is a tenth of the approximation's own error.
func (a *Approximation) fixedPoint(coefficients []float64, scale float64) (FixedPointNeed, error) {
	var worst, largest float64
	for _, x := range a.Places(400) {
		units, value := hornerError(coefficients, x*scale)
		worst = max(worst, units)
		largest = max(largest, value, math.Abs(x*scale))
	}
	f := int(math.Ceil(math.Log2(worst / (max(a.MaxError, roundingError) / 10))))
	if f = max(f, 1); f > 60 {
		return FixedPointNeed{}, ErrNoFixedPoint
	}
	// A product of two values has twice their integer and fractional bits until it is truncated, and one bit for the sign.
	whole := max(0, int(math.Floor(math.Log2(largest)))+1)
	return FixedPointNeed{FractionBits: f, WholeBits: whole, ProductBits: 2*f + 2*whole + 1}, nil
}

// hornerError bounds the rounding error of Horner's rule at t, in units of the last place. It also returns the largest
// intermediate value.
func hornerError(coefficients []float64, t float64) (units, largest float64) {
	value := 0.0
	units = 0.0
	for i := len(coefficients) - 1; i >= 0; i-- {
		if i < len(coefficients)-1 {
			// value·t carries the earlier error times |t|, one unit of error in t times |value|, and one unit of truncation.
			units = math.Abs(t)*units + math.Abs(value) + 1
		}
		if coefficients[i] != 0 {
			units += 0.5 // the rounding of the coefficient
		}
		value = value*t + coefficients[i]
		largest = max(largest, math.Abs(value))
	}
	return units, largest
}
