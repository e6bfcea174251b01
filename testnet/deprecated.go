package testnet

import (
	"consilium/model"
	"consilium/protocol/spdz"
	"consilium/testnet/noisecost"
)

// NoisePoint is the test accuracy of a task at one privacy level.
//
// Deprecated: use NoisePoint of package consilium/testnet/poster.
type NoisePoint = noisecost.Point

// NoiseAccuracy trains a task in the clear with the noise of real hospitals, once for each seed, on a share of its training rows.
//
// Deprecated: run the experiment "noise" of package consilium/testnet/poster.
func NoiseAccuracy(task, folder string, epsilon, share float64, seeds int) (NoisePoint, error) {
	return noisecost.Measure(func(seed uint64) (*model.Program, []model.Split, error) {
		return Rehearsal(DemoOptions{Task: task, Data: folder, Privacy: epsilon, Seed: seed})
	}, epsilon, share, seeds)
}

// Skips reports whether a long training may leave out the line of a round that has the same hospitals as the last. Of more than 100 rounds
// it keeps every 25th.
//
// Deprecated: [Progress] chooses the rounds that it prints.
func Skips(round, rounds uint64) bool { return rounds > 100 && (round+1)%25 != 0 }

// Summed describes the result of a round, in a line.
//
// Deprecated: [Progress] prints the rounds.
func Summed(included []string, unopened string) string { return sumText(included, unopened) }

// LearnTogether returns the subject of a sentence about what that many hospitals learn.
//
// Deprecated: it serves only this package's reports.
func LearnTogether(hospitals int) string { return coalitionLearns(hospitals) }

// SecurityOf names the adversary against which a computation is secure.
//
// Deprecated: read c.Passive.
func SecurityOf(c spdz.Config) string { return securityModel(c) }
