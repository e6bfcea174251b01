package table

import (
	"regexp"
	"strings"
)

// Identifiers says who is in a table.
type Identifiers struct {
	// Texts has each patient's identifier, by the patient's number in [Table.Subjects]. Spellings that a spreadsheet confuses, such as
	// 0123, 123 and 123.0, have the same text, and so have upper and lower case.
	Texts map[uint64]string
	// Unnamed counts the rows without an identifier.
	Unnamed int
}

// paddedNumber matches a whole number, with any zeros before it and behind its decimal mark.
var paddedNumber = regexp.MustCompile(`^0*(\d+?)([.,]0)?$`)

// ReadIdentifiers returns the identifiers of a table's patients. It returns none unless table.toml names their column, or the column's
// name is clearly that of patients: a column such as id may number rows or admissions.
func ReadIdentifiers(data []byte, m *Mapping) (Identifiers, error) {
	s, err := newSheet(data, m)
	if err != nil || s.patients == nil || s.patients.ambiguous {
		return Identifiers{}, err
	}

	ids := Identifiers{Texts: map[uint64]string{}}
	reader := s.readFrom(s.body)
	for index, role := range s.roles {
		if _, err := reader.next(); err != nil {
			return Identifiers{}, err
		}

		switch key := s.patients.keys[index]; {
		case !role.isPatient():
		case key == 0:
			ids.Unnamed++
		default:
			text := strings.ToLower(string(trim(reader.row()[s.patients.at])))
			ids.Texts[key] = paddedNumber.ReplaceAllString(text, "$1")
		}
	}
	return ids, nil
}
