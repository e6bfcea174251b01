package rounds

import (
	"slices"

	"consilium/model"
	"consilium/model/analysis"
	"consilium/model/disclosure"
	"consilium/model/table"
	"consilium/node/driver"
	"consilium/protocol"
)

// PrivateNetwork is the StudyWork that trains an nnet with differential privacy.
type PrivateNetwork struct {
	Network *analysis.PrivateNetwork
	Rows    *table.Table // empty at a helper, which sends noise alone
	Helpers []int        // the parties without patients

	seen func(analysis.Known) // is called before each round; may be nil
}

// Start returns a state in which nothing is known.
func (w PrivateNetwork) Start() ([]byte, error) { return analysis.Known{}.MarshalBinary() }

// Next returns the sum that the training needs.
func (w PrivateNetwork) Next(state []byte) (Step, bool, error) {
	var known analysis.Known
	if err := known.UnmarshalBinary(state); err != nil {
		return Step{}, false, err
	}

	sum, err := w.Network.NextSum(known)
	_, limit := w.Network.Size()
	step := Step{Name: "ask", Length: sum.Length, Limit: limit, Noisy: true, Trains: w.Network.Questions().TrainingRound(known)}
	if step.Trains > 0 {
		step.Name = model.StepTrain
	}

	step.terms = driver.Terms{Charged: sum.Number, LastSet: sum.LastSet, Cost: sum.Cost, Noise: driver.NoiseOfRound}
	if sum.HasOwnNoise {
		step.terms.Noise = driver.NoNoise
	}
	step.terms.Purpose = Purpose{Gives: sum.Gives, Number: sum.Number, Of: sum.Preparations}
	step.terms.Prepares = sum.Number == 1 || sum.Preparations > 0 // DP-SGD has a single such sum
	return step, step.Length > 0, err
}

// Update returns this hospital's contribution, before noise.
func (w PrivateNetwork) Update(state []byte, d Draw) (protocol.Vector, error) {
	var known analysis.Known
	if err := known.UnmarshalBinary(state); err != nil {
		return nil, err
	}
	if w.seen != nil {
		w.seen(known)
	}
	return w.Network.Add(known, w.Rows, d.Seed, d.Surplus), nil
}

// Apply returns what is known after the sum. The helpers in it do not count as hospitals in the results.
func (w PrivateNetwork) Apply(state []byte, sum protocol.Vector, included []protocol.Party) ([]byte, error) {
	helping := 0
	for _, party := range included {
		if slices.Contains(w.Helpers, int(party)) {
			helping++
		}
	}
	return afterSum(state, func(known analysis.Known) (analysis.Known, error) { return w.Network.Take(known, sum, helping) })
}

// holdingBack draws the test patients from the hospital's secret, each by the patient's own identifier alone.
func (w PrivateNetwork) holdingBack(secrets disclosure.Secrets) PrivateNetwork {
	rows := *w.Rows
	rows.HeldBack = rows.TestRows(disclosure.TestShare, secrets)
	w.Rows = &rows
	return w
}

// NetworkInput returns the questions and the rows with which some work trains networks by sums, and nil for work of another kind.
func NetworkInput(w StudyWork) (analysis.Together, *table.Table) {
	switch w := w.(type) {
	case PrivateNetwork:
		return w.Network.Questions(), w.Rows
	case Questions:
		return w.Ask, w.Rows
	}
	return nil, nil
}
