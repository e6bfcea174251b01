package analysis

import "consilium/model/table"

// Analysis answers a question from sums over the patients of all hospitals. It holds settings only.
type Analysis interface {
	// Next returns the length of the coming sum, given what is known. It is 0 when the answer is known.
	Next(known Known) int
	// Add returns this hospital's part of the sum. It never leaves the hospital in the clear.
	Add(known Known, rows *table.Table) []float64
	// Take returns what is known after the sum: the same bits at every hospital. An error says that hospitals' parts cannot
	// have been right.
	Take(known Known, sum []float64) (Known, error)
	// Answer returns what people read, once Next is 0.
	Answer(known Known) []Answer
	// Opens says in one sentence what all hospitals learn.
	Opens() string
}

// Known is what all hospitals have learned in the rounds so far. Its values never change: each round makes a new one.
type Known map[string][]float64
