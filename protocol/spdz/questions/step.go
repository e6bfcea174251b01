package questions

import (
	"slices"

	"consilium/model/analysis"
	"consilium/protocol/spdz"
)

// step is one Newton step of a regression on shares.
type step struct {
	*spdz.Engine
	own    analysis.Equations
	values []float64 // this hospital's input: Cholesky factor, gradient, its remainders, further sums
	shapes []spdz.Shape
}

func (r *run) newStep(e *spdz.Engine, own analysis.Equations) *step {
	e.SetFraction(e.NormalFraction())

	var remainders []float64
	for _, g := range own.Gradient {
		if !own.Rough { // only an exact step needs the extra precision
			remainders = append(remainders, e.Remainder(g))
		}
	}

	values := slices.Concat(own.Factor, own.Gradient, remainders, own.Figures)
	for i, v := range values { // larger only if a hospital falsified the scales; an entry of 1 then fails the range check
		values[i] = max(-1, min(1, v))
	}
	return &step{e, own, values, r.shapes(len(values))}
}

// rehearse runs a Backend's preprocessing for the whole step in one batch.
func (s *step) rehearse() error {
	return s.Rehearse(func(e *spdz.Engine) error {
		dry := *s
		dry.Engine = e
		_, err := dry.run()
		return err
	})
}

// run reveals the Newton step. In the last step it also reveals the variances, the sums of the figures, and the residuals that show
// whether the Hessian is invertible.
func (s *step) run() ([]float64, error) {
	size := len(s.own.Gradient)
	factors, sums, err := s.share()
	if err != nil {
		return nil, err
	}

	n, err := s.Normal(size, factors, s.values[:len(s.own.Factor)], s.own.Last)
	if err != nil {
		return nil, err
	}
	inverse, err := s.Invert(n, s.own.Rough)
	if err != nil {
		return nil, err
	}

	at := len(s.values) - len(s.own.Factor) - len(s.own.Figures) // end of the gradient and its remainders
	towards, err := s.Towards(inverse, sums.Part(0, size), sums.Part(size, at))
	if err != nil {
		return nil, err
	}

	open := []*spdz.Secret{towards}
	if s.own.Last {
		refined, rest, err := s.Refine(n, inverse)
		if err != nil {
			return nil, err
		}
		lists, _ := normalise(s.own.Combinations)
		variances, err := s.Quadratic(refined, lists)
		if err != nil {
			return nil, err
		}
		open = append(open, variances, sums.Part(at, sums.Rows), rest)
	}

	return s.Open(s.Stack(open...))
}

// share secret-shares every hospital's input. It returns their Cholesky factors, and the sum of all other values.
func (s *step) share() (factors []*spdz.Secret, sums *spdz.Secret, err error) {
	list, err := s.Input(s.shapes, s.values[:s.shapes[s.Self()].Rows], 1)
	if err != nil {
		return nil, nil, err
	}

	factors = make([]*spdz.Secret, len(list))
	rest := make([]*spdz.Secret, len(list))
	at := len(s.own.Factor)
	for party, all := range list {
		if party > 0 && all.Len() > 0 {
			factors[party] = all.Part(0, at)
			all = all.Part(at, len(s.values))
		}
		rest[party] = all
	}
	return factors, s.Total(rest), nil
}
