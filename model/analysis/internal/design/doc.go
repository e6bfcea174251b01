// Package design turns the right side of a formula into a model matrix, with R's treatment contrasts, interactions and column
// names (Chambers, Hastie 1992, Statistical Models in S), offsets, strata, and the natural cubic splines of R's ns. Start with
// [Read] and [Design.Matrix].
//
// A design also lists the groups of patients that its columns distinguish, for the disclosure rules. [Moments] are the sums by
// which methods standardise the columns; they reveal each column's mean, and its mean absolute deviation within hospitals.
package design
