package table

import (
	"regexp"
	"slices"
	"strings"
)

// This file recognises the columns of people's names. Many patients may share a family name or a physician, so the rule that 5 patients
// share a level does not keep them out of a draft.

// isPersonalName is why a draft leaves out such a column.
const isPersonalName = "it seems to hold people's names; if it does not, list its levels in the dictionary"

const personWords = `patient(en)?|pat|pt|person|subject|participant|member|client|insured|mother|father|parent|child|baby|spouse|` +
	`partner|kin|guardian|contact|donor|recipient|user|staff|provider|` + professionWords

const professionWords = `physician|doctor|dr|gp|surgeon|attending|consultant|clinician|nurse|midwife|therapist|` +
	`(cardi|onc|radi|path|anesthesi)ologist|anaesthetist|arzt|operateur`

// nameKinds precede "name" in the English and German words for a person's names.
const nameKinds = `first|last|given|family|maiden|middle|full|birth|sur|fore|nick|vor|nach|familien|geburts`

const foreignNameWords = `prenom|cognome|apellidos?|achternaam|voornaam|nomdefamille|nazwisko`

// personsName matches a header in lower case, without blanks or punctuation. It is certain, whatever precedes it.
var personsName = regexp.MustCompile(`(` + nameKinds + `|` + personWords + `)s?names?\d*$|^[flm]name$|` +
	`name(first|last|given|family|middle|of(the)?(` + personWords + `))\d*$|` +
	`(` + foreignNameWords + `)\d*$`)

// thingsName matches a name that is known to be no person's. The header's words are separated, since latest_name names no test.
var thingsName = regexp.MustCompile(`(^|_)(sub)?(drug|medication|medicine|generic|brand|product|device|implant|vaccine|antibiotic|` +
	`regimen|treatment|\w*therapy|procedure|operation|surgery|test|assay|lab|diagnosis|disease|condition|organism|pathogen|species|gene|` +
	`tissue|organ|hospital|clinic|facility|site|cent(er|re)|ward|unit|department|dept|service|specialty|region|state|county|country|` +
	`district|city|arm|group|cohort|study|trial|visit|event|class|label|category|type|target|payer|plan|day|month)+s?_?names?_?\d*$`)

// These patterns match headers whose words are separated by underscores. They count only if the values look like names.
var (
	professionName = regexp.MustCompile(`(^|_)(` + professionWords + `|\w+arzt|(referring|admitting|attending|ordering)_md)(_?\d+)?$`)

	// likelyName matches a name that further words follow, as in surname_at_birth, or that is abbreviated, as in last_nm and patient_last.
	likelyName = regexp.MustCompile(`(^|_)((` + nameKinds + `|` + personWords + `)_?(name|nm)|[flm]name|nom(br)?e_(del_)?pa[cz]iente|` +
		foreignNameWords + `)\d*(_|$)|(^|_)(patient|pat|pt)_(first|last)$|(^|_)(next_of_kin|emergency_contact|contact_person)$`)
)

var (
	titledName      = regexp.MustCompile(`^(?i:dr|prof|mrs?|herr|frau)(\. ?| )\pL\pL`)
	capitalisedName = regexp.MustCompile(`^\p{Lu}[\pL'’.,\- ]+\pL\.?$`)
)

// holdsNames reports whether the levels of a column are people's names. A header that calls them names decides, unless it says of what
// else. Where the signs are only likely, a question that names the column overrules them.
func (p *profile) holdsNames(levels []string) bool {
	areMostly := func(pattern *regexp.Regexp) bool {
		others := slices.DeleteFunc(slices.Clone(levels), pattern.MatchString)
		return 2*len(others) < len(levels)
	}
	isFlag := !slices.ContainsFunc(levels, func(level string) bool { return !isWordOf(yesOrNo, []byte(level)) })
	header := headingWords(p.name)
	plain := strings.Join(header, "")
	separated := strings.Join(header, "_")

	switch {
	case isFlag || p.classes:
		return false
	case personsName.MatchString(plain), areMostly(titledName):
		return true
	case p.isNamed:
		return false
	case slices.Contains(header, "name"), slices.Contains(header, "nom"), strings.HasSuffix(plain, "name"):
		return !thingsName.MatchString(separated)
	}
	return (professionName.MatchString(separated) || likelyName.MatchString(separated)) && areMostly(capitalisedName)
}
