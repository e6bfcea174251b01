package table

import "strings"

// ImputeMean names mean imputation, as the value of missing in a call of nnet and in a model file.
const ImputeMean = "mean"

// ImputeTypical names imputation by values that patients have: the commonest level, or the rounded mean.
const ImputeTypical = "typical"

// ImputeIndicator names the function of a model file that is 1 where a variable has a gap, and 0 where it has a value.
const ImputeIndicator = "is.na"

// UnlistedIndicator names the function that is 1 where a category is [Unlisted], and 0 where it has a level.
const UnlistedIndicator = "unlisted"

// recorded is stored in every home's memory of earlier studies, so it never changes.
const recorded = " is recorded"

// RecordedCondition returns the condition that names the patients over whom mean imputation sums a variable.
func RecordedCondition(variable string) string { return variable + recorded }

// CutRecorded is the inverse of [RecordedCondition].
func CutRecorded(condition string) (variable string, found bool) {
	return strings.CutSuffix(condition, recorded)
}

// IsRecorded reports whether a condition is one of [RecordedCondition].
func IsRecorded(condition string) bool { return strings.HasSuffix(condition, recorded) }
