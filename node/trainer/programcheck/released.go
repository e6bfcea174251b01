package programcheck

import "strings"

// mixedPatientsUntil090 is MixesPatients for the findings of releases up to 0.9.0, which have no code. Stored studies have these
// wordings, so they must never be edited.
func mixedPatientsUntil090(text string) bool {
	return strings.HasPrefix(text, "One patient's gradient depends on the other rows of the hospital's table, ") ||
		strings.HasPrefix(text, "One test patient's example depends on the other rows of the hospital's table, ")
}
