package fitted

import (
	"fmt"
	"slices"

	"consilium/model/spline"
)

// Spline is one column of the natural cubic spline basis of R's ns(x, knots, Boundary.knots). A model file stores the knots, from which
// the basis is built again for predictions.
type Spline struct {
	Of       string     `json:"of,omitempty"` // log or sqrt, if x is that function of the variable
	Knots    []float64  `json:"knots"`
	Boundary [2]float64 `json:"boundary"`
	Column   int        `json:"column"` // from 1
}

const maxKnots = 100

// places returns all knots in ascending order, the two boundary knots included.
func (s *Spline) places() []float64 { return slices.Concat(s.Boundary[:1], s.Knots, s.Boundary[1:]) }

func (s *Spline) check() error {
	switch {
	case s.Of != "" && functions[s.Of] == nil:
		return unknown("function", s.Of, []string{"log", "sqrt"})
	case len(s.Knots) > maxKnots || !isIncreasing(s.places()):
		return fmt.Errorf("a spline has at most %d knots, in ascending order between its boundary knots", maxKnots)
	case s.Column < 1 || s.Column > len(s.Knots)+1:
		return fmt.Errorf("a spline with %d knots has no column %d", len(s.Knots), s.Column)
	}
	return nil
}

// isIncreasing reports whether values are strictly increasing.
func isIncreasing(values []float64) bool {
	return slices.IsSorted(values) && len(slices.Compact(slices.Clone(values))) == len(values)
}

// function returns the column as a function of the variable.
func (s *Spline) function() func(float64) float64 {
	basis := spline.New(s.places()...)
	inner := functions[s.Of]
	return func(x float64) float64 {
		if inner != nil {
			x = inner(x)
		}
		return basis.Value(s.Column-1, x)
	}
}
