package reference

import (
	"context"

	"consilium/model/analysis"
	"consilium/model/optimiser"
	"consilium/model/table"
)

// MaxComparedWeights limits the networks that a demo or a testnet also trains at each hospital alone. A study has at least three patients
// for each weight, so the cost of a round grows with the square.
const MaxComparedWeights = 2000

// Train trains the [analysis.Together.Baseline] of a network, and returns its final state, or nil if the training fails.
func Train(ctx context.Context, network analysis.Together, tables ...*table.Table) analysis.Known {
	known := Standardise(network, tables...)
	for known != nil && network.Next(known) > 0 && ctx.Err() == nil {
		known = TakeSum(network, known, tables...)
	}

	for _, training := range network.Trainings(known) {
		if _, trained := training.Report(); trained && ctx.Err() == nil {
			return known
		}
	}
	return nil
}

// Standardise computes, in the clear, the sums that precede the training of a network, such as the columns' means and variances. It
// returns the state before the first round of training, or nil if no training follows.
func Standardise(network analysis.Together, tables ...*table.Table) analysis.Known {
	known := analysis.Known{}
	for known != nil && network.TrainingRound(known) == 0 {
		if network.Next(known) == 0 {
			return nil
		}
		known = TakeSum(network, known, tables...)
	}
	return known
}

// TakeSum returns the state after the next sum over these tables, or nil if the sum is unusable, as when a training has diverged.
func TakeSum(ask analysis.Together, known analysis.Known, tables ...*table.Table) analysis.Known {
	sum := make([]float64, ask.Next(known))
	for _, rows := range tables {
		for i, value := range ask.Add(known, rows) {
			sum[i] += value
		}
	}

	next, err := ask.Take(known, sum)
	if err != nil {
		return nil
	}
	return next
}

// TakeSumOver is TakeSum as nodes compute it, with the votes and the carried gradients that depend on who is in a sum. tables has those
// of all hospitals, and present the ascending numbers, from 1, of those that are online.
func TakeSumOver(ask analysis.Together, known analysis.Known, tables []*table.Table, present []int) analysis.Known {
	sum := make([]float64, ask.Next(known))
	var included []int
	for _, hospital := range present {
		part := ask.Add(optimiser.CarryAt(known, hospital), tables[hospital-1])
		if part != nil { // else it abstains from a vote
			included = append(included, hospital)
		}
		for i, value := range part {
			sum[i] += value
		}
	}
	if ask.Voters(known) != nil && len(included) < analysis.FewestHospitals {
		sum = nil
	}

	next, err := ask.TakeOver(known, sum, included)
	if err != nil {
		return nil
	}
	return next
}
