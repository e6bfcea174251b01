package engine

// These are the keys of a question's [State] that all methods share. The first six are set before a method begins, for the disclosure
// rules; see package analysis, enough.go. Their texts are stored with every study, so they never change.
const (
	KeyHospitals = "hospitals" // hospitals with enough patients: in all, for each optional variable, and in the test set
	KeyGroups    = "groups"    // the size of each group, as package disclosure counts it
	KeyAny       = "any"       // hospitals that have any patient of each group of [Spec.Doubtful]
	KeyScattered = "scattered" // patients of each group of [Spec.Scattered], or 0 if they are too few
	KeyEmpty     = "empty"     // the levels without patients, as indices of groups
	KeyBetween   = "between"   // 2 where only two hospitals take part
	KeyRows      = "rows"      // usable patients
	KeyStrata    = "strata"    // hospitals that have any
	KeyWeighting = "weighting" // prefix of the state of the patients' weights
	KeyLargest   = "largest"   // under that prefix, the largest weight of each group
	KeySizes     = "sizes"     // and the size of each group in units of that weight
)

// HospitalsWithOptional returns the number of hospitals that have enough values of variable i of [Spec.Optional].
func HospitalsWithOptional(state State, i int) float64 { return state[KeyHospitals][1+i] }
