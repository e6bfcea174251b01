package rounds

import (
	"fmt"
	"strings"
	"time"

	"consilium/internal/base/words"
	"consilium/node/store"
)

// Reasons for a SetError.
const (
	setMissing = iota // it was in the earlier sum, and is late or offline
	setGone           // it was in the earlier sum, and is not in the roster
	setAdded          // it was not in the earlier sum, and is in the roster
	setHelps          // it was in the earlier sum, and has no patients in this study
)

// SetError says that anybody with the results of the coming sum and of an earlier one could read the own totals of some
// hospitals.
type SetError struct {
	Hospitals []string
	Study     string    // of the earlier sum
	Time      time.Time // likewise
	what      int
}

func setError(p *store.Sum, what int, hospitals ...string) *SetError {
	return &SetError{hospitals, p.Study, p.Time, what}
}

// Waits reports whether the study can continue as soon as these hospitals are connected. Otherwise it does not fit the roster.
func (e *SetError) Waits() bool { return e.what == setMissing }

// Earlier says which sum these hospitals were in, or not in.
func (e *SetError) Earlier() string {
	was := e.verb("was", "were")
	if e.what == setAdded {
		was += " not"
	}
	when := e.Time.Format("2 January 2006")
	if e.Study == "" { // another hospital's, which does not say more
		return fmt.Sprintf("%s %s in an earlier sum over these tables (%s)", e.names(), was, when)
	}
	return fmt.Sprintf("%s %s in an earlier sum over this table (study %s, %s)", e.names(), was, e.Study, when)
}

func (e *SetError) Error() string {
	is, with := e.verb("is", "are"), e.verb("Without it", "Without them")
	named := strings.Join(e.Hospitals, " ")
	now, do := is+" not here", fmt.Sprintf("Start again when %s %s back", e.names(), is)
	switch e.what { // the members of the earlier sum may be in another one: that shows no hospital's totals
	case setGone:
		now, do = is+" not in this roster", fmt.Sprintf("Invite %s again: `hospital-node invite %s`", e.names(), named)
	case setHelps:
		now, do = e.verb("helps", "help")+" without patients in this study", fmt.Sprintf("Take %s off the list of helpers", e.names())
	case setAdded:
		now, with = is+" in this roster", e.verb("With it", "With them")
		do = fmt.Sprintf("The study can run among the members of then: `hospital-node remove %s`, and invite %s again after it", named,
			e.names())
	}
	return fmt.Sprintf("%s and %s. %s, everybody who has both results reads %s. %s. "+
		"To show these totals to everybody, write reveals = [\"%s\"]", e.Earlier(), now, with, OwnTotals(e.Hospitals), do,
		strings.Join(e.Hospitals, `", "`))
}

func (e *SetError) names() string { return words.And(e.Hospitals) }

func (e *SetError) verb(one, several string) string {
	return words.Plural(len(e.Hospitals), one, several)
}

// OwnTotals names what can be read of hospitals that are in one of two sums.
func OwnTotals(hospitals []string) string {
	return strings.Join(hospitals, "'s and ") + "'s own totals"
}
