// Package binding commits a hospital to the snapshot of its table for the whole of a study.
//
// A home that is restored from a backup may have forgotten that it began a study, and with which snapshot. If it went on with another,
// the answer would be that of no table, and two rounds could differ by one patient. So a hospital deposits a binding to its snapshot with
// the others. Each keeps the first that it gets, and returns that one ever after.
package binding
