// Package replay040 applies the sums that release 0.4.0 has logged in a training, bit for bit as it did.
// Package trainer explains the steps, under similar names.
//
// A hospital that upgrades during a training has a checkpoint and a log of sums, and each entry of the log has the checksum of the state
// that it led to. Only the old layout and the old arithmetic reach that state again. This package is a frozen copy of both, so that package
// trainer is free to change. Package migrate calls it once for each such log, and saves the state that it leads to.
//
// Nothing here may change its results. It shares the codecs (quantise, lowrank), the groups of scores (ranking, disclosure), the schedule
// of the rate, the accountant and the defaults of a study's keys with today's code. TestSumsOfRelease040LeadToTheSameStates in package
// trainer pins them: whoever has to change one copies its old form into this package first.
//
// Start at [Plan.Apply], in apply.go. train.go has a round of training, evaluate.go the short rounds that sum metrics, curve.go the
// learning curve and the best model, and dpsgd.go the rounds under differential privacy.
package replay040
