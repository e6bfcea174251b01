package poster

import (
	"math"

	"consilium/model"
)

// This file measures how much accuracy differential privacy costs a task, by training it in the clear.

// measureNoiseCost trains once for each seed, with the noise that real hospitals would add. prepare returns the program for epsilon and
// the hospitals' rows as a seed divides them; share is the fraction of the training rows that is used.
func measureNoiseCost(prepare func(seed uint64) (*model.Program, []model.Split, error), epsilon, share float64, seeds int) (NoisePoint, error) {
	p := NoisePoint{Epsilon: epsilon}
	var squares float64
	for seed := range uint64(seeds) {
		program, splits, err := prepare(seed + 1)
		if err != nil {
			return p, err
		}

		// Thin the training rows: SplitAlone drops each row independently with probability 1 − share.
		var tests []*model.Dataset
		for i := range splits {
			// The offset makes this draw independent of the split between training and test rows.
			if splits[i].Train, _, err = splits[i].Train.SplitAlone(1-share, seed+1000); err != nil {
				return p, err
			}
			p.Patients += float64(splits[i].Train.Rows()) / float64(seeds)
			tests = append(tests, splits[i].Test)
		}
		test, err := model.Pool(tests...)
		if err != nil {
			return p, err
		}

		// Both train in the clear. Rehearse adds the fixed point and the noise of real hospitals, and Replay does not.
		var state model.State
		if epsilon > 0 {
			state, err = model.Rehearse(program, splits, seed)
		} else {
			state, err = model.Replay(program, splits, nil)
		}
		if err != nil {
			return p, err
		}

		m, err := program.Evaluate(state, test)
		if err != nil {
			return p, err
		}
		p.Accuracy += *m.Accuracy / float64(seeds)
		squares += *m.Accuracy * *m.Accuracy / float64(seeds)
	}

	// The variance is E[a²] − E[a]² over the seeds' accuracies a. Rounding can take it just below 0.
	p.Deviation = math.Sqrt(max(0, squares-p.Accuracy*p.Accuracy))
	return p, nil
}
