package table

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// A doubt is a finding on cells that can be read, but probably do not mean what they would be read as. It changes no value. Under
// [Options.AsksDoubts] it is a decision, whose answers settle it either way. Otherwise it is not reported.
// Fewer than minSharers cells raise none. New patients are asked only about the decimal mark and the unit.

// minToJudge is the number of values from which on a pattern in them is unlikely to be chance.
const minToJudge = 20

// doubt reports a doubt, if the reader asks about them.
func (o *loader) doubt(f Finding) {
	if o.mapping.Options.asksOfScales() {
		o.report.add(f.asDoubt())
	}
}

// asksOfScales reports whether the reader doubts decimal marks and units.
func (o *Options) asksOfScales() bool { return o.AsksDoubts || o.isNew }

func (f Finding) asDoubt() Finding {
	f.Decide, f.IsDoubt = true, true
	return f
}

// excuseLabels drops the decisions on a private model's inputs that only name a patient or a centre. Each hospital has its own values
// there, or no such column, and no answer would mend the model.
func (o *loader) excuseLabels() {
	o.report.Findings = slices.DeleteFunc(o.report.Findings, func(f Finding) bool {
		t := o.byName[f.Variable]
		return f.Decide && o.isPrivateInput(t) && o.isLabel(t)
	})
}

// isLabel reports whether a variable only names a patient or a centre.
func (o *loader) isLabel(t *target) bool {
	return t.variable.isLabel() || t.plain != nil && o.sheet.patients != nil && o.sheet.patients.at == t.plain.at
}

// isLabel goes by the name alone.
func (v *Variable) isLabel() bool {
	return recordName.MatchString(wordsOf(v.Name)) || patientName.MatchString(PlainName(v.Name, "")) ||
		patientNumberName.MatchString(PlainName(v.Name, "_")) || v.NamesOnlyCentres(true)
}

// Beside numbers, confirm in table.toml takes these entries.
const (
	confirmedUnit     = "unit"     // the column has the dictionary's unit
	confirmedNegative = "negative" // its negative survival times are to be left out
)

// confirmed returns the entries of confirm for a variable. A rehearsal spells its variables as their columns, and a proposal in lower case.
func (m *Mapping) confirmed(variable string) (entries []string) {
	for _, name := range sortedKeys(m.Confirm) {
		if name == variable || VariableName(name) == variable {
			texts, _ := plainTexts(m.Confirm[name]) // were checked when they were read
			entries = append(entries, texts...)
		}
	}
	return entries
}

// confirmLine returns a variable's line for table.toml with some further entries.
func (m *Mapping) confirmLine(variable string, entries ...string) string {
	return fmt.Sprintf("confirm.%s = %s", tomlKey(variable), tomlValues(append(m.confirmed(variable), entries...)))
}

// checkConfirmed returns an error unless all entries of a variable's confirm are numbers or such words.
func checkConfirmed(entries []any) error {
	isWrong := func(entry any) bool {
		text, _ := plainText(entry)
		_, isNumber := parseNumber([]byte(text), '.')
		return !isNumber && text != confirmedUnit && text != confirmedNegative
	}
	return check(!slices.ContainsFunc(entries, isWrong), `list the numbers that are real values, "unit" or "negative", as in [0, "unit"]`)
}

// recodeLine returns a variable's line for table.toml with a meaning for some further texts. The file can have only one such line.
func (m *Mapping) recodeLine(variable string, texts []string, meaning string) string {
	meanings := map[string]string{}
	for _, text := range texts {
		meanings[text] = meaning
	}
	return m.recodeLineOf(variable, texts, meanings)
}

// recodeLineOf is recodeLine for texts with different meanings.
func (m *Mapping) recodeLineOf(variable string, texts []string, meanings map[string]string) string {
	var pairs []string
	for _, from := range sortedKeys(m.Recode[variable]) {
		if _, isReplaced := meanings[from]; !isReplaced {
			to, _ := plainText(m.Recode[variable][from]) // was checked when it was read
			pairs = append(pairs, tomlKey(from)+" = "+tomlText(to))
		}
	}
	for _, from := range texts {
		pairs = append(pairs, tomlKey(from)+" = "+tomlText(meanings[from]))
	}
	return fmt.Sprintf("recode.%s = { %s }", tomlKey(variable), strings.Join(pairs, ", "))
}

const (
	places       = `site|cent(re|er)|hospital|hosp|clinic|facility|inst|institution|ward|region|provider|prov|cohort|strat(um|a)`
	records      = `patient|subject|record|case|stay|encounter`
	numberSuffix = `_?(id|no|nr|nbr|num|number|code)`
)

var (
	numberingName = regexp.MustCompile(`(^|_)(id|code|zip|zipcode|postcode)$|^(` + places + `)$|` +
		`(` + places + `|` + records + `)` + numberSuffix + `$`)

	// patientNumberName is stricter: a case_code or a diagnosis_id may say something about the patient.
	patientNumberName = regexp.MustCompile(`^(id|(` + records + `|pat|subj|participant|study)_?(id|no|nr|nbr|num|number))$`)

	// centreName matches a header in lower case and without punctuation.
	centreName = regexp.MustCompile(`^(study|trial)?(site|region|country|cohort|cent(re|er)|hosp(ital)?|clinic|facility|institution|` +
		`prov(ider)?|ward|klinik|zentrum|standort)(id|no|nr|num|number|code|name)?$`)
)

// IsNumbering reports whether a number's name says that it identifies a place or a record, and so differs between hospitals anyway.
func (v *Variable) IsNumbering() bool { return numberingName.MatchString(PlainName(v.Name, "_")) }

// MayNameCentre reports whether a header is a word for a centre or a ward.
func MayNameCentre(header string) bool { return centreName.MatchString(PlainName(header, "")) }

// NamesOnlyCentres reports whether a variable can mean nothing else, given whether most of its values do not fit the dictionary.
func (v *Variable) NamesOnlyCentres(isMostlyInvalid bool) bool {
	switch PlainName(v.Name, "") {
	case "site", "region", "country", "cohort": // of a tumour, or of birth
		return false
	case "ward", "facility", "provider": // words may be its kinds, which all hospitals share
		return v.Levels == nil
	case "hosp", "hospital", "clinic", "klinik": // it may count stays, or say whether there was one
		return isMostlyInvalid && len(v.Levels) != 2
	}
	return MayNameCentre(v.Name)
}
