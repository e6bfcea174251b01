package model

import (
	"math"
	"slices"
)

// Activation is the function that a hidden unit of an [MLP] applies to its weighted inputs. At returns its value at x, and the
// derivative there.
type Activation interface {
	At(x float64) (value, slope float64)

	// Bounds returns the largest |value| and |slope|. The value may be infinite: then it is at most the largest slope·|x|.
	Bounds() (value, slope float64)
}

// The logistic curve, the hyperbolic tangent and the rectifier.
type (
	sigmoid struct{}
	tanh    struct{}
	relu    struct{}
)

// ExactSigmoid returns the logistic curve itself.
func ExactSigmoid() Activation { return sigmoid{} }

func (sigmoid) At(x float64) (value, slope float64) {
	p := Sigmoid(x)
	return p, p * Sigmoid(-x)
}

func (sigmoid) Bounds() (value, slope float64) { return 1, 0.25 }

func (tanh) At(x float64) (value, slope float64) {
	t := math.Tanh(x)
	return t, (1 - t) * (1 + t)
}

func (tanh) Bounds() (value, slope float64) { return 1, 1 }

func (relu) At(x float64) (value, slope float64) {
	if x <= 0 {
		return 0, 0
	}
	return x, 1 // NaN too, which is passed on
}

func (relu) Bounds() (value, slope float64) { return math.Inf(1), 1 }

// Polynomial is Σ Coefficients[i]·(x/Interval)^i. Powers of x/Interval keep the coefficients of order one. Those of powers of x
// would vanish in fixed point. It stands for a curve on [−Interval, Interval]. Beyond, it grows without bound, and training that
// leads there explodes.
type Polynomial struct {
	Interval     float64   // > 0
	Coefficients []float64 // from the constant up
}

// SigmoidPolynomial returns the Chebyshev series of the logistic curve on [−8, 8] up to degree 7. It is odd but for the constant,
// and off by at most 0.026 there.
func SigmoidPolynomial() Polynomial {
	return Polynomial{Interval: 8, Coefficients: []float64{0.5, 1.703066984, 0, -3.88941638656, 0, 4.73187254272, 0, -2.05598886985728}}
}

// At evaluates the polynomial and its derivative by Horner's rule.
func (p Polynomial) At(x float64) (value, slope float64) {
	t := x / p.Interval
	for _, c := range slices.Backward(p.Coefficients) {
		slope = slope*t + value
		value = value*t + c
	}
	return value, slope / p.Interval
}

// Bounds returns the largest |value| and |slope| on a grid of 2,001 points of the interval.
func (p Polynomial) Bounds() (value, slope float64) {
	const places = 1000 // on either side of 0
	for i := -places; i <= places; i++ {
		v, s := p.At(p.Interval * float64(i) / places)
		value = max(value, math.Abs(v))
		slope = max(slope, math.Abs(s))
	}
	return value, slope
}

// ActivationNames lists the activations that a task may name.
func ActivationNames() []string { return []string{"sigmoid", "tanh", "relu", "polynomial"} }

var activations = map[string]Activation{"sigmoid": sigmoid{}, "tanh": tanh{}, "relu": relu{}, "polynomial": SigmoidPolynomial()}

// NewActivation returns the activation of that name, or nil.
func NewActivation(name string) Activation { return activations[name] }

// newActivation returns the activation of valid settings.
func newActivation(m ModelSettings) Activation {
	// Only the activation "polynomial" may have coefficients. They replace its default, SigmoidPolynomial.
	if len(m.Coefficients) > 0 {
		return Polynomial{Interval: m.Interval, Coefficients: m.Coefficients}
	}
	return activations[m.Activation]
}
