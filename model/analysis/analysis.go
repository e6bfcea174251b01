package analysis

import "consilium/model/table"

// Analysis answers a question from sums over the patients of all hospitals. It holds settings only.
type Analysis interface {
	// Next returns the length of the coming sum, given what is known. It is 0 when the answer is known.
	Next(known Known) int
	// Add returns this hospital's part of the sum. It never leaves the hospital in the clear.
	Add(known Known, rows *table.Table) []float64
	// Take returns the state after the sum, with the same bits at every hospital. An error means that some hospital's part cannot
	// have been correct.
	Take(known Known, sum []float64) (Known, error)
	// Answer returns what people read, once Next is 0.
	Answer(known Known) []Answer
	// Opens says, for the people who approve a study, what is revealed to all hospitals.
	Opens() string
}

// Known is the shared state: what all hospitals have learned in the rounds so far. It is immutable, and each round makes a new one.
type Known map[string][]float64
