package survival

// Keys of the state. Their texts are stored with every study, so they never change.
const (
	keyLogRank = "logrank" // the tests within hospitals
	KeyTimes   = "times"   // exits on the grid of times
	keyCounts  = "counts"  // the life table
)
