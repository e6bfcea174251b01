package model

// FedAvg is federated averaging (McMahan et al. 2017, algorithm 1, with the whole table as one batch). Every hospital takes
// LocalEpochs steps of gradient descent on its own rows, from the shared weights. These then move by the average of the
// hospitals' moves, weighted by rows.
//
// It needs fewer rounds than [FedSGD] where hospitals are alike. Where they differ it converges to other weights than pooled
// training.
//
// Each hospital adds its rows and rows·move. So each round shows the number of training rows of the included hospitals, and their
// weighted total move. No hospital shows its own number of patients. The remarks at [FedSGD] about rounds with different
// hospitals hold here too.
type FedAvg struct {
	Model       Model
	Rate        float64 // length of a local step, > 0
	L2          float64 // penalty L2/2·Σw² on the mean loss, ≥ 0
	LocalEpochs int     // local steps in a round, ≥ 1
}

var _ Trainer = FedAvg{}

// Length returns 1 for the rows plus the number of weights.
func (t FedAvg) Length() int { return 1 + t.Model.Size() }

// Reach returns the size of LocalEpochs steps of the largest gradient, or the number of rows if larger. It leaves out the
// penalty, whose effect is far smaller in any run that converges. Encode refuses it in others.
func (t FedAvg) Reach(rows, hospitals int) float64 {
	return max(float64(rows), float64(t.LocalEpochs)*t.Rate*t.Model.GradientReach(rows, hospitals))
}

// Update returns the number of rows, then rows·(own weights − shared weights).
func (t FedAvg) Update(weights []float64, rows Design) []float64 {
	vector := make([]float64, t.Length())
	if rows.Rows() == 0 {
		return vector
	}
	n := float64(rows.Rows())
	own := weights
	gradient := make([]float64, len(weights))
	for range t.LocalEpochs {
		t.Model.Gradient(gradient, own, rows)
		own = FedSGD{t.Model, t.Rate, t.L2}.step(own, gradient, n)
	}
	vector[0] = n
	for i, w := range weights {
		vector[1+i] = n * (own[i] - w)
	}
	return vector
}

// Apply moves the shared weights by the weighted average of the moves.
func (t FedAvg) Apply(s State, sum []float64) (State, error) {
	rows, err := trainedRows(sum)
	if err != nil {
		return State{}, err
	}
	weights := make([]float64, len(s.Weights))
	for i, w := range s.Weights {
		weights[i] = w + sum[1+i]/float64(rows)
	}
	s.Weights = weights
	s.TrainRows = rows
	return s, nil
}
