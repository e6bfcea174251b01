package rounds

import (
	"errors"
	"slices"

	"consilium/model"
	"consilium/model/analysis"
	"consilium/model/disclosure"
	"consilium/model/table"
	"consilium/protocol"
)

// PrivateNetwork is the work of a study that trains an nnet with differential privacy. The node draws the seed of each batch, adds the
// noise, and charges the budget: see chargeBudget.
type PrivateNetwork struct {
	Network *analysis.PrivateNetwork
	Rows    *table.Table // empty at a helper, which sends noise alone
	Helpers []int        // the parties without patients

	seen func(analysis.Known) // is called before each round; may be nil
}

var (
	_ Work           = PrivateNetwork{}
	_ surplusSampler = PrivateNetwork{}
)

// Start returns a state in which nothing is known.
func (w PrivateNetwork) Start() ([]byte, error) { return analysis.Known{}.MarshalBinary() }

// Next returns the sum that the training needs.
func (w PrivateNetwork) Next(state []byte) (Step, bool, error) {
	var known analysis.Known
	if err := known.UnmarshalBinary(state); err != nil {
		return Step{}, false, err
	}

	_, limit := w.Network.Size()
	step := Step{Name: "ask", Length: w.Network.Next(known), Limit: limit, Noisy: true, Trains: w.Network.Questions().TrainingRound(known)}
	if step.Trains > 0 {
		step.Name = model.StepTrain
	}

	number, lastSet, err := w.Network.PrivateStep(known)
	step.terms.Charged, step.terms.LastSet = number, lastSet
	gives, preparations := w.Network.Purpose(number)
	step.terms.Purpose = Purpose{Gives: gives, Number: number, Of: preparations}
	return step, step.Length > 0, err
}

// Update fails, because every sum needs a secret seed and noise.
func (w PrivateNetwork) Update([]byte) (protocol.Vector, error) {
	return nil, errors.New("a network with differential privacy cannot compute an update without a sample and noise")
}

// UpdateSampled returns this hospital's contribution over the batch that seed selects, before noise.
func (w PrivateNetwork) UpdateSampled(state []byte, seed [32]byte) (protocol.Vector, error) {
	return w.UpdateWithSurplus(state, seed, 0)
}

// UpdateWithSurplus is UpdateSampled for a round whose minimum set exceeds the study's by surplus hospitals.
func (w PrivateNetwork) UpdateWithSurplus(state []byte, seed [32]byte, surplus int) (protocol.Vector, error) {
	var known analysis.Known
	if err := known.UnmarshalBinary(state); err != nil {
		return nil, err
	}
	if w.seen != nil {
		w.seen(known)
	}
	return w.Network.AddWithSurplus(known, w.Rows, seed, surplus), nil
}

// needsNoise is false for the sum that carries the nominations.
func (w PrivateNetwork) needsNoise(state []byte) bool {
	var known analysis.Known
	return known.UnmarshalBinary(state) != nil || w.Network.NeedsNoise(known)
}

// Apply returns what is known after the sum.
func (w PrivateNetwork) Apply(state []byte, sum protocol.Vector) ([]byte, error) {
	return afterSum(state, func(known analysis.Known) (analysis.Known, error) { return w.Network.Take(known, sum) })
}

// ApplyOver is Apply for a known set, whose helpers do not count as hospitals in the results.
func (w PrivateNetwork) ApplyOver(state []byte, sum protocol.Vector, included []protocol.Party) ([]byte, error) {
	helping := 0
	for _, party := range included {
		if slices.Contains(w.Helpers, int(party)) {
			helping++
		}
	}
	w.Network = w.Network.WithHelpers(helping)
	return w.Apply(state, sum)
}

// holdingBack draws the test patients from the hospital's secret, each by the patient's own identifier alone.
func (w PrivateNetwork) holdingBack(secrets disclosure.Secrets) PrivateNetwork {
	rows := *w.Rows
	rows.HeldBack = rows.TestRows(disclosure.TestShare, secrets)
	w.Rows = &rows
	return w
}

// NetworkInput returns the questions and the rows with which some work trains networks by sums, and nil for work of another kind.
func NetworkInput(w Work) (analysis.Together, *table.Table) {
	switch w := w.(type) {
	case PrivateNetwork:
		return w.Network.Questions(), w.Rows
	case Questions:
		return w.Ask, w.Rows
	}
	return nil, nil
}
