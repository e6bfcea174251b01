package survival

// Keys of the state. Their texts are stored with every study, so they never change.
const (
	keyLogRank        = "logrank"         // the tests within hospitals
	KeyTimes          = "times"           // exits on the calendar grid, in studies of releases up to 0.3.0
	keyEnds           = "ends"            // the bisection of both ends of a recorded time, since 0.5.0
	keyPieces         = "pieces"          // the first time, the last time and the exits of each piece
	keyPositions      = "positions"       // the moments of the exits' positions in each large piece
	keyEventPositions = "event positions" // the sum of the events' positions in each interval that has many
	keyLate           = "late"            // exits that are counted at the end of the table, but are later; present once the search has ended, since 0.5.0
	keyDerived        = "derived"         // present if the pieces are those of a derived time
	keyCounts         = "counts"          // the life table
)
