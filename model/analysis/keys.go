package analysis

// Keys of the state. Their texts are stored with every study, so they never change.
const (
	keyLevels   = "levels"   // hospitals that have each level, after a fit on shares has failed
	keyMissing  = "missing"  // patients in whom each required variable is missing
	keyPatients = "patients" // to whom the usable rows belong; absent if each has one row
	keyFlow     = "flow"     // see flowPart
	keyFew      = "few"      // 1 for each group that the check on shares found too small
)
