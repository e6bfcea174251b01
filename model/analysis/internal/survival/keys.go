package survival

// Keys of the state. Their texts are stored with every study, so they never change.
const (
	keyLogRank   = "logrank"    // the tests within hospitals
	KeyTimes     = "times"      // exits on the grid of times
	keyCounts    = "counts"     // the life table
	keyBlocks    = "blocks"     // of an exact table, the blocks of the grid that have patients
	keyBlockSize = "block size" // and how many times of the grid each covers
	keyCells     = "cells"      // the patients in each combination of groups and strata
)
