// Package cases has statistical questions together with R's answers on the pooled rows of all hospitals (expected/*.json). Tests put a
// [Case] to a federation, and [Case.Check] compares the result. The ward and the registry of transplantations are synthetic data; heart and
// diabetes442 are in package realdata.
//
// The other files have the comparisons that checks (compare.go) lists. Each takes got, the answers to the case's questions as decoded JSON;
// r, R's figures; and coarse, which is set for the answers of a real study. There, times and ranks are known only in intervals, so some
// figures can only be near R's. Field names are those of R's package broom: terms for the coefficients, glance for single figures of the
// model.
package cases
