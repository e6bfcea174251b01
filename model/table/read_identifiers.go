package table

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"

	"consilium/model/formula"
)

// setIdentifier makes v an identifier from a dictionary's entry.
func (v *Variable) setIdentifier(f variableFile) error {
	if f.Range != nil || f.Levels != nil || f.Codes != nil || f.Step != nil || f.File != nil || f.Value != "" {
		return errors.New("identifier: an identifier cannot have a range, levels, codes, step, file or value")
	}
	v.makeIdentifier()
	return nil
}

// makeIdentifier gives v the range of its serial numbers, of which a table has at most one for each row.
func (v *Variable) makeIdentifier() {
	v.Identifier = true
	v.Range = [2]float64{0, MostRows}
}

// numberIdentifiers fills the column of an identifier with serial numbers, in the order in which its texts first appear. The texts
// themselves are not part of the table.
func (o *loader) numberIdentifiers(t *target, rows int) {
	t.column = formula.Column{Values: slices.Repeat([]float64{math.NaN()}, rows)}
	if t.expr != nil {
		o.report.decide(t.name, fmt.Sprintf("is an identifier, so column.%s in table.toml has to be the name of a column", t.name))
	}
	if t.plain == nil {
		return
	}

	// The input was read as texts, so each value is already the index of its text in order of appearance.
	for row, serial := range t.plain.values {
		if !math.IsNaN(serial) && !isMissingWord([]byte(t.plain.levels[int(serial)])) {
			t.column.Values[row] = serial
		}
	}
	o.report.missing(t.name, t.column.Values)
}

// isIdentifier is why a draft leaves out a column that identifies.
const isIdentifier = "it identifies patients or cases; to group rows by it, give it identifier = true in the dictionary"

var (
	// personalName matches names, in lower case and without punctuation, of columns that hold a person's details.
	personalName = regexp.MustCompile(`^(patient|pat|full|first|last|given|family|maiden)?(name|surname|vorname|nachname)$|` +
		`^(tele|mobile|cell)?(phone|fon)(no|nr|number|nummer)?$|^(street|address|adresse|strasse|anschrift|initials)$`)
	// personalText matches a mail address, and letters with a number of at least five digits.
	personalText = regexp.MustCompile(`^\S+@\S+\.\pL+$|^\pL+[-_./ ]?\d{5,}\pL?$`)
	// numberedText is a text with a long number in it.
	numberedText = regexp.MustCompile(`\d{4}`)
)

// isNamedIdentifier reports whether a column identifies patients or cases by table.toml or by its name alone.
func (p *profile) isNamedIdentifier() bool {
	plain := PlainName(p.name, "")
	return p.identifies || patientName.MatchString(plain) || ambiguousName.MatchString(plain) && len(p.count) >= fewPatients ||
		personalName.MatchString(plain) && len(p.count) > 2
}

// holdsIdentifiers reports whether a column's texts identify people, however many rows share each. The rule that 5 patients share a
// level does not cover this where no column is known to identify patients.
func (p *profile) holdsIdentifiers() bool {
	rows := 0
	named := identifying.MatchString(p.name)
	for text, at := range p.texts {
		if personalText.MatchString(text) || named && numberedText.MatchString(text) {
			rows += p.count[at]
		}
	}
	// The look of the texts decides only if no column is known to group the rows by patient, and never for diagnosis codes such as E11901.
	return p.isNamedIdentifier() || 2*rows > p.rows && !p.repeats && !codeName.MatchString(p.name)
}

// numbersPatients reports whether a numeric column identifies patients or cases, even if some of its numbers repeat or are missing.
func (p *profile) numbersPatients() bool {
	if p.isNamedIdentifier() {
		return true
	}

	// A name such as "sample number" may also be a count's. Small counts are nearly all different only in a small table.
	whole := p.fractions()+p.ambiguous == 0
	mostlyDistinct := 10*len(p.count) >= 9*p.rows || p.truncated && slices.Max(p.count) < minSharers
	beyondChance := p.rows >= 200 || p.rows >= 20 && p.belowThousand == 0
	return whole && mostlyDistinct && beyondChance && identifying.MatchString(p.name)
}

// privateNumbers returns the reason for which a column of numbers or dates must be left out of a draft, or "". The draft goes to other
// hospitals, and would show the range of identifiers, or of the values of very few patients.
func (p *profile) privateNumbers() string {
	whole := p.fractions()+p.ambiguous == 0 && !p.isDate()

	// Patients have several rows, and the column has about one long number for each.
	onePerPatient := p.repeats && 10*len(p.count) >= 9*p.patients && len(p.count) <= p.patients && p.belowThousand == 0
	switch {
	case whole && (p.isNamedIdentifier() || onePerPatient && identifying.MatchString(p.name)):
		return isIdentifier
	case !p.owners.enough() && p.patients >= fewPatients:
		return "fewer than 5 patients have a value, and a range would reveal theirs"
	}
	return ""
}
