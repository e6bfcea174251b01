package analysis

import "consilium/model/analysis/result"

// The types of an answer are declared and documented in package result.
type (
	Answer         = result.Answer
	Balance        = result.Balance
	Bin            = result.Bin
	Bounds         = result.Bounds
	CauseTest      = result.CauseTest
	Cell           = result.Cell
	Comparison     = result.Comparison
	Count          = result.Count
	Effect         = result.Effect
	Errors         = result.Errors
	Estimate       = result.Estimate
	Figures        = result.Figures
	Flow           = result.Flow
	FollowUp       = result.FollowUp
	GroupSize      = result.GroupSize
	Imputation     = result.Imputation
	Means          = result.Means
	Median         = result.Median
	Network        = result.Network
	Number         = result.Number
	OddsRatio      = result.OddsRatio
	Pairs          = result.Pairs
	Point          = result.Point
	Rows           = result.Rows
	Spline         = result.Spline
	SubgroupEffect = result.SubgroupEffect
	Subject        = result.Subject
	Survival       = result.Survival
	Term           = result.Term
	TermTest       = result.TermTest
	Test           = result.Test
	TwoSample      = result.TwoSample
	Weights        = result.Weights
	ZPH            = result.ZPH
)
