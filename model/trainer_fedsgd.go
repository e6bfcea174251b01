package model

// FedSGD is gradient descent on the pooled rows, in sums. Every hospital adds its rows and the gradient of its summed loss, and
// all take the step
//
//	w ← w − Rate·(Σ gradient / Σ rows + L2·w)     (no penalty on the intercept)
//
// This is what one computer with all rows would do, to the last digits of fixed point (FederatedSGD in McMahan et al. 2017,
// section 2, with all rows in each step). The result does not depend on how the rows are divided among the hospitals.
//
// A step contracts when Rate ≤ 2/L, L being the largest curvature of the mean loss. For logistic regression that is a quarter of
// the largest eigenvalue of the features' correlation matrix, and for linear regression the eigenvalue itself. d/4 and d are safe
// for every table, and far too careful for most.
//
// Each round shows the number of training rows of the included hospitals, and the gradient over all of them. It shows no
// hospital's own number. But when two rounds include different hospitals, the totals differ by the rows of those that came or
// left. The gradients differ by theirs, up to the change of weights in between.
type FedSGD struct {
	Model Model
	Rate  float64 // step length, > 0
	L2    float64 // penalty L2/2·Σw² on the mean loss, ≥ 0
}

var _ Trainer = FedSGD{}

// Length returns 1 for the rows plus the number of weights.
func (t FedSGD) Length() int { return 1 + t.Model.Size() }

// Reach returns the bound on the gradient, or the number of rows if that is larger.
func (t FedSGD) Reach(rows, hospitals int) float64 {
	return max(float64(rows), t.Model.GradientReach(rows, hospitals))
}

// Update returns the number of rows, then the summed gradient without penalty.
func (t FedSGD) Update(weights []float64, rows Design) []float64 {
	vector := make([]float64, t.Length())
	vector[0] = float64(rows.Rows())
	t.Model.Gradient(vector[1:], weights, rows)
	return vector
}

// Apply takes one step of gradient descent.
func (t FedSGD) Apply(s State, sum []float64) (State, error) {
	rows, err := trainedRows(sum)
	if err != nil {
		return State{}, err
	}
	s.Weights = t.step(s.Weights, sum[1:], float64(rows))
	s.TrainRows = rows
	return s, nil
}

// step moves the weights along a gradient, which is a sum over that many rows.
func (t FedSGD) step(from, sum []float64, rows float64) []float64 {
	weights := make([]float64, len(from))
	for i, w := range from {
		gradient := sum[i] / rows
		if t.Model.Penalised(i) {
			gradient += float64(t.L2 * w) // float64(…): never fused, see the package comment
		}
		weights[i] = w - float64(t.Rate*gradient)
	}
	return weights
}
