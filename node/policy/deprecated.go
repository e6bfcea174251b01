package policy

import "fmt"

const (
	// Read names a withdrawn rule. A policy.toml that lifts it stays valid.
	//
	// Deprecated: no patient is left out of a study.
	Read = read
	// Cuts names a withdrawn rule. A policy.toml that lifts it stays valid.
	//
	// Deprecated: every table is taken in whole.
	Cuts = cuts
	// MostLeftOut was the limit of the rule Read: one patient in so many.
	//
	// Deprecated: no patient is left out of a study.
	MostLeftOut = 10
)

// TooMany returns the refusal of the rule Read.
//
// Deprecated: no study is refused for this reason.
func (p *Policy) TooMany(study string, patients int) error {
	why := fmt.Sprintf("from the sums of study %s, beside those of earlier ones, more than 1 in %d of this hospital's %d patients "+
		"could be computed: ask fewer questions, or about the same variables as before", study, MostLeftOut, patients)
	return &LimitError{Limit: Read, Why: why, file: p.file}
}

// Alone returns the refusal of the rule Read for a study on secret shares.
//
// Deprecated: no study is refused for this reason.
func (p *Policy) Alone(study string) error {
	why := fmt.Sprintf("the outcome of study %s is that of so few patients of this hospital that they could be computed", study)
	return &LimitError{Limit: Read, Why: why, file: p.file}
}
