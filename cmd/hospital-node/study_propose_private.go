package main

import (
	"slices"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/words"
	"consilium/model/nnetcall"
	"consilium/model/table"
	"consilium/node/study"
	"consilium/protocol"
)

// This file has what is particular to proposing --outcome without --exact.

// hasRanges reports whether a dictionary bounds any number.
func hasRanges(d *table.Dictionary) bool {
	return slices.ContainsFunc(d.Variables, func(v table.Variable) bool {
		return v.Levels == nil && v.File == nil && !v.Identifier && !v.Date && v.Range != table.NoRange
	})
}

// callInFile returns the only call of a study's file. It has no options if there is none, or if the file cannot be read.
func callInFile(file string) nnetcall.Call {
	s, _ := study.ReadKeys(file)
	call, _ := nnetcall.Only(study.QuestionsInOrder(s.Analysis))
	return call
}

// explainCost tells the proposer of an adaptive call what the budget buys in a federation.
func explainCost(a *cli.App, file string, t protocol.Thresholds) {
	s, err := study.Read(file)
	if err != nil { // the proposal gives the reason
		return
	}
	network, err := s.WithSampling(s.Questions(), t)
	if err != nil {
		return
	}

	least := network.MinPatients()
	a.Progressf("The study costs each patient epsilon = %v, and needs about %s patients in all.", s.Privacy.Epsilon, words.Thousands(least))
	if a.Verbose {
		a.Progressf("With fewer there is no model, and only the sums so far are charged. Up to about %s, a hospital's own model may be as good.",
			words.Thousands(least*16/100*10))
	}
}
