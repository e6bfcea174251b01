package rounds

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"consilium/internal/base/words"
	"consilium/node/store"
)

// Reasons for a SetError. Each comment describes a hospital that the error names.
const (
	setMissing  = iota // it was in the earlier sum, and is late or offline
	setGone            // it was in the earlier sum, and is not in the roster
	setReplaced        // it was in the earlier sum, and the member of that name now has another key
	setAdded           // it was not in the earlier sum, and is in the roster
	setBarred          // it was in the roster of the earlier sum but not in the sum, and this study cannot do without it
	setHelps           // it was in the earlier sum, and has no patients in this study
	setRepeated        // none is named: the sum has low-rank gradients, and the earlier one was at the same model
)

// SetError reports a differencing risk: the coming sum would cover another set of hospitals than an earlier sum over the same data.
// Anybody with both could subtract one from the other and learn what the named hospitals contributed, their "own totals". A study
// accepts that disclosure by listing the hospitals under its key reveals.
type SetError struct {
	Hospitals []string
	Study     string    // of the earlier sum
	Time      time.Time // likewise
	reason    int
	isTrained bool     // the earlier sum was at a model that a training had reached, and no first sum
	reveals   []string // under which the study could run, if that takes more than Hospitals
	helpers   []string // with which the study would cover the earlier set; nil if it can have none
}

// setError returns the error for hospitals whose presence or absence conflicts with the earlier sum p.
func setError(p *store.Sum, reason int, hospitals ...string) *SetError {
	return &SetError{Hospitals: hospitals, Study: p.Study, Time: p.Time, reason: reason, isTrained: !isFirst(p.At)}
}

// Waits reports whether the study can continue once these hospitals are connected. Otherwise it cannot run under this roster.
func (e *SetError) Waits() bool { return e.reason == setMissing }

// Earlier describes the earlier sum that these hospitals were in, or were missing from.
func (e *SetError) Earlier() string {
	was := e.verb("was", "were")
	if e.reason == setAdded || e.reason == setBarred {
		was += " not"
	}
	when := e.Time.Format("2 January 2006")
	if e.Study == "" { // a sum reported by another hospital, which does not name the study
		return fmt.Sprintf("%s %s in an earlier sum over these tables (%s)", e.names(), was, when)
	}
	return fmt.Sprintf("%s %s in an earlier sum over this table (study %s, %s)", e.names(), was, e.Study, when)
}

func (e *SetError) Error() string {
	if e.reason == setRepeated {
		return fmt.Sprintf("gradients at this model were summed before (study %s, %s). With rank, a second sum could differ from that one "+
			"by a single hospital's error memory. If the model has stopped changing, raise the rate; if the study repeats an earlier one, "+
			"give it another seed", e.Study, e.Time.Format("2 January 2006"))
	}

	is := e.verb("is", "are")
	with := e.verb("Without it", "Without them")
	now := is + " not here"
	remedy := fmt.Sprintf("Start again when %s %s back", e.names(), is)
	switch e.reason { // each remedy restores the earlier set, which discloses no hospital's totals
	case setGone:
		now = is + " not in this roster"
		remedy = fmt.Sprintf("Invite %s again: `hospital-node invite %s`. That helps only with the earlier home, or a backup of it",
			e.names(), strings.Join(e.Hospitals, " "))
	case setReplaced:
		now = e.verb("has", "have") + " since joined with a new key, so the patients may be different ones"
		with = "If they are"
		remedy = fmt.Sprintf("If the earlier home has a backup, remove %s from the federation, restore the backup, and let that home join",
			e.names())
	case setHelps:
		now = e.verb("helps", "help") + " without patients in this study"
		remedy = fmt.Sprintf("Take %s off the list of helpers", e.names())
	case setBarred:
		now = is + " needed in this study"
		with = e.verb("With it", "With them")
		remedy = "A study that leaves out other hospitals than an earlier one, as each fold of a validation does, needs their consent"
		if e.isTrained {
			remedy = "This training has reached a model of that study. Another learning rate avoids that or, for an nnet with hidden " +
				"units, another seed"
		}
	case setAdded:
		now = is + " in this roster"
		with = e.verb("With it", "With them")
		remedy = fmt.Sprintf("This kind of study has no helpers, so it cannot leave out the patients of %s", e.names())
		if e.helpers != nil {
			remedy = fmt.Sprintf(`To use only the earlier members' patients, write helpers = ["%s"] in a study file`,
				strings.Join(e.helpers, `", "`))
		}
	}

	reveals := words.Add(slices.Clone(e.reveals), e.Hospitals...)
	return fmt.Sprintf("%s and %s. %s, anybody who has both results can work out %s. %s. "+
		`To show these totals to everybody, write reveals = ["%s"], or add --reveals %s to a proposal by flags`,
		e.Earlier(), now, with, OwnTotals(e.Hospitals), remedy, strings.Join(reveals, `", "`), strings.Join(reveals, " --reveals "))
}

func (e *SetError) names() string { return words.And(e.Hospitals) }

// verb returns the wording that agrees in number with the hospitals.
func (e *SetError) verb(one, several string) string {
	return words.Plural(len(e.Hospitals), one, several)
}

// OwnTotals returns the phrase for what two sums disclose about the hospitals that are in only one of them.
func OwnTotals(hospitals []string) string {
	return strings.Join(hospitals, "'s and ") + "'s own totals"
}
