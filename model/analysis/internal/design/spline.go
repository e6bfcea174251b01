package design

import (
	"math"
	"slices"
	"strconv"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/fitted"
	"consilium/model/formula"
	"consilium/model/spline"
)

// SplineTerm is ns(age, 3) or ns(age, knots = c(58, 70), Boundary.knots = c(40, 85)). As in R, knots that are not given lie at
// equally spaced quantiles. The boundary knots are the 5th and 95th percentiles, since R's minimum and maximum are single patients'
// values.
type SplineTerm struct {
	formula.Expr
	Inner Factor // the variable, or a function of it
	DF    int
	Knots []float64
	Ends  []float64
}

const (
	nsExample     = "ns(age, 3)"
	maxSplineDF   = 10
	BoundaryShare = 0.05
)

// ReadSpline reads one spline.
func ReadSpline(c rcall.Call, e formula.Expr) (n SplineTerm, err error) {
	if len(e.Args) == 0 {
		return n, e.Errorf("write a spline as in %s", nsExample)
	}

	n = SplineTerm{Expr: e, DF: 1}
	if n.Inner, err = readFactor(c, e.Args[0]); err != nil {
		return n, err
	}
	if c.FindDerived(n.Inner.Variable.Name) != nil {
		return n, e.Errorf("a spline takes a variable, or its log or sqrt: make %s a variable of the dictionary", n.Inner.Name)
	}
	if n.Inner.Variable.Levels != nil {
		return n, e.Errorf("%s is a category, and only a number can have a spline", n.Inner.Name)
	}

	o := rcall.Options{Call: c.Inside(e)}
	for i, a := range e.Args[1:] {
		switch {
		case a.Kind == formula.Number && i == 0:
			o.Args = slices.Clone(o.Args)
			o.Args[1] = formula.Expr{Kind: formula.Operator, Text: "=", At: a.At, Args: []formula.Expr{{Kind: formula.Name, Text: "df"}, a}}
		case a.Text != "=" || !slices.Contains([]string{"df", "knots", "Boundary.knots"}, a.Args[0].Text):
			return n, a.Errorf("%s does not belong here; examples are %s and ns(age, knots = c(58, 70), Boundary.knots = c(40, 85))", a,
				nsExample)
		}
	}

	n.DF = int(o.Number("df", 1, 1, maxSplineDF, 1))
	n.Knots = o.Numbers("knots", n.Inner.Low, n.Inner.High, 0)
	n.Ends = o.Numbers("Boundary.knots", n.Inner.Low, n.Inner.High, 0)
	slices.Sort(n.Knots)
	slices.Sort(n.Ends)
	if n.Knots != nil {
		n.DF = len(n.Knots) + 1
	}

	switch {
	case o.Err != nil:
		return n, o.Err
	case n.Ends != nil && len(n.Ends) != 2:
		return n, e.Errorf("Boundary.knots must be two numbers, as in Boundary.knots = c(40, 85)")
	case n.DF > maxSplineDF:
		return n, e.Errorf("the spline has %d degrees of freedom, and the limit is %d: use a smaller df or fewer knots", n.DF, maxSplineDF)
	case !num.IsIncreasing(n.AllKnots()):
		return n, e.Errorf("the knots must be distinct numbers that lie between the Boundary.knots")
	}

	return n, nil
}

// Name returns the name of the term, such as ns(age).
func (n SplineTerm) Name() string { return "ns(" + n.Inner.Name + ")" }

// AllKnots returns the boundary knots with the inner ones between them. Until they are found they are evenly spaced in the range.
func (n SplineTerm) AllKnots() []float64 {
	ends := n.Ends
	knots := n.Knots
	if len(ends) != 2 {
		ends = []float64{n.Inner.Low, n.Inner.High}
	}
	if knots == nil {
		for i := 1; i < n.DF; i++ {
			knots = append(knots, ends[0]+(ends[1]-ends[0])*float64(i)/float64(n.DF))
		}
	}
	return slices.Concat(ends[:1], knots, ends[1:])
}

// intervals returns the intervals that the inner knots make. There are none until the knots are known.
func (n SplineTerm) intervals() (list []*engine.KnotInterval) {
	if len(n.Knots) == 0 {
		return nil
	}

	edges := slices.Concat([]float64{math.Inf(-1)}, n.Knots, []float64{math.Inf(1)})
	for i, high := range edges[1:] {
		list = append(list, &engine.KnotInterval{Name: n.Inner.Name, Transform: n.Inner.At, Low: edges[i], High: high})
	}
	return list
}

// splineFactors returns the columns of a spline, as factors of the formula.
func splineFactors(c rcall.Call, e formula.Expr) (columns []Factor, err error) {
	n, err := ReadSpline(c, e)
	if err != nil {
		return nil, err
	}

	knots := n.AllKnots()
	s := spline.New(knots...)
	bound := s.Bound(n.Inner.Low, n.Inner.High)
	for j := range s.Columns {
		columns = append(columns, Factor{
			Name:     n.Name() + strconv.Itoa(j+1),
			Spline:   n.Name(),
			Variable: n.Inner.Variable,
			Applied:  "ns",
			basis:    &fitted.Spline{Of: n.Inner.Applied, Knots: knots[1:n.DF], Boundary: [2]float64{knots[0], knots[n.DF]}, Column: j + 1},
			function: func(x float64) float64 { return s.Value(j, n.Inner.At(x)) },
			Low:      -bound,
			High:     bound,
		})
	}
	columns[0].intervals = n.intervals()
	return columns, nil
}
