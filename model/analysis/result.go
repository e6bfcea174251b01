package analysis

import "consilium/model/analysis/result"

// The types of an answer are declared and documented in package result.
type (
	Answer     = result.Answer
	Bounds     = result.Bounds
	Cell       = result.Cell
	Comparison = result.Comparison
	Count      = result.Count
	Effect     = result.Effect
	Estimate   = result.Estimate
	Flow       = result.Flow
	GroupSize  = result.GroupSize
	Means      = result.Means
	Median     = result.Median
	Number     = result.Number
	Point      = result.Point
	Rows       = result.Rows
	Spline     = result.Spline
	Subject    = result.Subject
	Term       = result.Term
	Test       = result.Test
)
