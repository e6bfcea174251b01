package reference

import (
	"consilium/internal/base/carry"
	"consilium/model/analysis"
	"consilium/model/table"
)

// Copies is how often Standardise counts each row.
const Copies = 1000

// Standardise computes, in the clear, the sums that precede the training of a network, such as the columns' means and variances. It
// returns the state before the first round of training, or nil if no training follows.
//
// These sums count hospitals and patients, and a study refuses to train on as few as one hospital has, because its gradients would give
// them away. Nothing is revealed here, so each row counts Copies times, which leaves the means and variances as they are.
func Standardise(network analysis.Together, tables ...*table.Table) analysis.Known {
	known := analysis.Known{}
	for known != nil && network.TrainingRound(known) == 0 {
		if network.Next(known) == 0 {
			return nil
		}
		known = takeCopies(network, known, Copies, tables)
	}
	return known
}

// TakeSum returns the state after the next sum over these tables, or nil if the sum is unusable, as when a training has diverged.
func TakeSum(ask analysis.Together, known analysis.Known, tables ...*table.Table) analysis.Known {
	return takeCopies(ask, known, 1, tables)
}

// TakeSumOver is TakeSum as nodes compute it, with the votes and the carried gradients that depend on who is in a sum. tables has those
// of all hospitals, and present the ascending numbers, from 1, of those that are online.
func TakeSumOver(ask analysis.Together, known analysis.Known, tables []*table.Table, present []int) analysis.Known {
	sum := make([]float64, ask.Next(known))
	var included []int
	for _, hospital := range present {
		part := ask.Add(carry.At(known, hospital), tables[hospital-1])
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

func takeCopies(ask analysis.Together, known analysis.Known, copies float64, tables []*table.Table) analysis.Known {
	sum := make([]float64, ask.Next(known))
	for _, rows := range tables {
		for i, value := range ask.Add(known, rows) {
			sum[i] += copies * value
		}
	}

	next, err := ask.Take(known, sum)
	if err != nil {
		return nil
	}
	return next
}
