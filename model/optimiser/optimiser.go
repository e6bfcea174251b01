// Package optimiser has the rules by which an aggregated update changes a model's weights, and the schedule of their learning rate.
//
// Every hospital takes these steps on its own copy of the model, so they give the same bits on all processors. Each product is
// converted to float64 before it is added, which forbids the compiler to fuse the two operations, and of package math only the
// square root is used, which IEEE 754 specifies exactly.
package optimiser

import (
	"encoding/binary"
	"math"
	"slices"
)

// Names of the methods.
const (
	Average  = "average"  // plain gradient descent; on changes of weights, FedAvg (McMahan et al., 2017)
	Momentum = "momentum" // the heavy ball; on changes of weights, FedAvgM (Hsu et al., 2019)
	Adam     = "adam"     // Kingma and Ba (2015); on changes of weights, FedAdam (Reddi et al., 2021)

	// Only a script's own optimiser selects these, which follow torch.optim.
	Nesterov = "nesterov" // in the form of Sutskever et al. (2013)
	RMSprop  = "rmsprop"  // Tieleman and Hinton (2012), with optional momentum
	Adadelta = "adadelta" // Zeiler (2012)
	AMSGrad  = "amsgrad"  // Reddi et al. (2018): Adam, with the largest mean square so far
)

// Method is an update rule.
type Method struct {
	Name    string
	Alias   string // another name that studies may use
	Moments int    // how many numbers it keeps for each weight
}

var methods = []Method{
	{Name: Average, Alias: "sgd"},
	{Name: Momentum, Moments: 1},
	{Name: Adam, Moments: 2},
}

var scriptMethods = []Method{
	{Name: Nesterov, Moments: 1},
	{Name: RMSprop, Moments: 2},
	{Name: Adadelta, Moments: 2},
	{Name: AMSGrad, Moments: 3},
}

// Find returns the method with that name or alias, among those that a study may name.
func Find(name string) (Method, bool) { return findIn(methods, name) }

// FindAny is Find among all methods.
func FindAny(name string) (Method, bool) { return findIn(slices.Concat(methods, scriptMethods), name) }

func findIn(methods []Method, name string) (Method, bool) {
	i := slices.IndexFunc(methods, func(m Method) bool { return name == m.Name || name != "" && name == m.Alias })
	if i < 0 {
		return Method{}, false
	}
	return methods[i], true
}

// Names returns the methods' names, without their aliases.
func Names() (names []string) {
	for _, m := range methods {
		names = append(names, m.Name)
	}
	return names
}

// Config holds a method's hyperparameters.
type Config struct {
	Method
	Rate    float64
	Beta1   float64 // decay of the first moment
	Beta2   float64 // decay of the mean square of the gradient
	Epsilon float64 // keeps the root of that mean square from being 0

	// Unbiased corrects Adam's moments for having started at zero, as Kingma and Ba do and FedAdam does not.
	Unbiased bool
}

// Step holds the constants of one step.
type Step struct {
	method        string
	moments       int
	rate, epsilon float64
	beta1, gain1  float64 // gain is 1 − beta
	beta2, gain2  float64
}

// Step returns step number n, counted from 1.
func (c Config) Step(n int) Step {
	s := Step{c.Name, c.Moments, c.Rate, c.Epsilon, c.Beta1, complement(c.Beta1), c.Beta2, complement(c.Beta2)}

	if (c.Name == Adam || c.Name == AMSGrad) && c.Unbiased { // folded into the rate and ε, as at the end of section 2 of Kingma and Ba
		root := math.Sqrt(1 - Power(c.Beta2, n))
		s.rate = float64(s.rate*root) / (1 - Power(c.Beta1, n))
		s.epsilon = float64(s.epsilon * root)
	}
	return s
}

// complement returns 1 − β. For the usual values it returns the decimal constant, which differs in its last bits from the
// floating-point difference and with which stored trainings were begun.
func complement(beta float64) float64 {
	switch beta {
	case 0.9:
		return 0.1
	case 0.99:
		return 0.01
	case 0.999:
		return 0.001
	}
	return 1 - beta
}

// Move returns what is added to one weight, and that weight's next moments m and v. The direction is the negative gradient, or the
// hospitals' mean change of the weight. Moments that the method does not keep are ignored. AMSGrad has a third, and needs MoveAll.
func (s *Step) Move(direction, m, v float64) (delta, nextM, nextV float64) {
	switch s.method {
	case Adam:
		return s.adam(direction, m, v)
	case Momentum:
		m = float64(s.beta1*m) + direction
		return float64(s.rate * m), m, 0
	case Nesterov:
		m = float64(s.beta1*m) + direction
		return float64(s.rate * (direction + float64(s.beta1*m))), m, 0
	case RMSprop:
		v = s.meanSquare(v, direction)
		m = float64(s.beta1*m) + direction/(math.Sqrt(v)+s.epsilon)
		return float64(s.rate * m), m, v
	case Adadelta: // m is the mean square of its steps
		v = s.meanSquare(v, direction)
		step := float64(math.Sqrt(m+s.epsilon) / math.Sqrt(v+s.epsilon) * direction)
		return float64(s.rate * step), s.meanSquare(m, step), v
	}
	return float64(s.rate * direction), 0, 0
}

// meanSquare adds x to an exponential moving average of squares.
func (s *Step) meanSquare(mean, x float64) float64 {
	return float64(s.beta2*mean) + float64(s.gain2*float64(x*x))
}

func (s *Step) adam(direction, m, v float64) (delta, nextM, nextV float64) {
	m = float64(s.beta1*m) + float64(s.gain1*direction)
	v = float64(s.beta2*v) + float64(s.gain2*float64(direction*direction))
	return float64(s.rate*m) / (math.Sqrt(v) + s.epsilon), m, v
}

// Stored holds weights and their moments, each as little-endian float32. Moments that the method does not keep are nil.
type Stored struct {
	Weights []byte
	Moments [3][]byte
}

// MoveAll is Move for many weights, each of which is first multiplied by retain, the share that weight decay leaves of it. It reads and
// writes every value once, and to may be the same as from.
func (s Step) MoveAll(to, from Stored, directions []float64, retain float64) {
	switch s.method {
	case Adam:
		s.moveAllAdam(to, from, directions, retain)
		return
	case AMSGrad:
		s.moveAllAMSGrad(to, from, directions, retain)
		return
	}

	for i, direction := range directions {
		var moments [2]float64
		for k := range s.moments {
			moments[k] = load(from.Moments[k], i)
		}

		var delta float64
		delta, moments[0], moments[1] = s.Move(direction, moments[0], moments[1])
		store(to.Weights, i, float64(load(from.Weights, i)*retain)+delta)
		for k := range s.moments {
			store(to.Moments[k], i, moments[k])
		}
	}
}

// moveAllAdam leaves to vector instructions what they can take. Its own loop has no branch, so that the processor overlaps the roots and
// divisions of many weights.
func (s Step) moveAllAdam(to, from Stored, directions []float64, retain float64) {
	n := 4 * len(directions)
	w := from.Weights[:n:n]
	m := from.Moments[0][:n:n]
	v := from.Moments[1][:n:n]
	nextW := to.Weights[:n:n]
	nextM := to.Moments[0][:n:n]
	nextV := to.Moments[1][:n:n]

	for i := s.moveAdamVector(to, from, directions, retain); i < len(directions); i++ {
		delta, first, second := s.adam(directions[i], load(m, i), load(v, i))
		store(nextM, i, first)
		store(nextV, i, second)
		store(nextW, i, float64(load(w, i)*retain)+delta)
	}
}

func (s Step) moveAllAMSGrad(to, from Stored, directions []float64, retain float64) {
	for i, direction := range directions {
		m := float64(s.beta1*load(from.Moments[0], i)) + float64(s.gain1*direction)
		v := s.meanSquare(load(from.Moments[1], i), direction)
		largest := max(v, load(from.Moments[2], i))

		store(to.Moments[0], i, m)
		store(to.Moments[1], i, v)
		store(to.Moments[2], i, largest)
		store(to.Weights, i, float64(load(from.Weights, i)*retain)+float64(s.rate*m)/(math.Sqrt(largest)+s.epsilon))
	}
}

func load(b []byte, i int) float64 {
	return float64(math.Float32frombits(binary.LittleEndian.Uint32(b[4*i : 4*i+4])))
}

func store(b []byte, i int, x float64) {
	binary.LittleEndian.PutUint32(b[4*i:4*i+4], math.Float32bits(float32(x)))
}

// Power returns xⁿ for n ≥ 0. Unlike math.Pow, it gives the same bits on every processor.
func Power(x float64, n int) float64 {
	y := 1.0
	for ; n > 0; n, x = n/2, float64(x*x) {
		if n%2 == 1 {
			y = float64(y * x)
		}
	}
	return y
}
