package table

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"
)

// A column such as "MRD No." may identify patients although its name is none of the known ones. A person decides, since another column
// of patients would redraw the test patients.

var (
	// These match the words of a header.
	recordNumberName = regexp.MustCompile(`(^| )(id|mrn|mrd|uhid|ipp|nhc|hn|pid)( |$)|.( nr| no| num| nbr|number|nummer|identifier)$|` +
		`^(mr|record|chart|dossier)$|^(n|no|nr|num|numero) (de )?(dossier|historia)`)
	// groupName is that of something which many patients share.
	groupName = regexp.MustCompile(`site|cent(re|er)|ward|room|bed|type|physician|doctor|surgeon|provider|diagnos|hospital id`)
)

// recordNumber is a column whose header suggests the number of a patient's record.
type recordNumber struct {
	patientIndex
	isLikely bool // by its header alone
	short    int  // cells of up to three characters, as counts have
	decimals int  // cells with a fraction, as measurements have
}

// recordNumberCandidates returns the columns whose values have to be examined.
func (s *sheet) recordNumberCandidates() (all []*recordNumber) {
	for at, header := range s.names {
		words := strings.Join(headingWords(header), " ")
		plain := strings.ReplaceAll(words, " ", "")
		isLikely := patientName.MatchString(plain) || barePatientName.MatchString(plain)
		isPossible := ambiguousName.MatchString(plain) || recordNumberName.MatchString(words) && !groupName.MatchString(words)
		if (isLikely || isPossible) && len(all) < 2*maxCandidates {
			all = append(all, &recordNumber{at: at, column: header, isLikely: isLikely})
		}
	}
	return all
}

func (c *recordNumber) add(cells [][]byte) {
	c.patientIndex.add(cells)
	if c.keys[len(c.keys)-1] == 0 {
		return
	}

	cell := bytes.TrimSuffix(trim(cells[c.at]), []byte(".0"))
	if len(cell) < 4 {
		c.short++
	}
	if mark := bytes.IndexAny(cell, ".,"); mark >= 0 && len(cell)-mark < 4 {
		c.decimals++
	}
}

// joinsPatients reports whether the column has the values of a patient's number, and has one of them in rows that count as different patients.
func (c *recordNumber) joinsPatients(s *sheet) bool {
	rows := 0
	joins := false
	patientOf := map[uint64]uint64{}
	for index, key := range c.keys {
		if key == 0 || s.roles[index] != roleCounted {
			continue
		}
		rows++
		patient := s.patients.patientAt(int(s.lines[index]))
		earlier, again := patientOf[key]
		joins = joins || again && earlier != patient
		patientOf[key] = patient
	}

	// Short numbers under a vague header may be counts, which repeat more often.
	distinct := len(patientOf)
	isPlausible := c.isLikely || 2*c.short < rows || 3*distinct > rows && distinct >= 5*fewPatients
	return joins && isPlausible && distinct >= fewPatients && 2*c.decimals < rows
}

// doubtRecordNumbers asks about the columns by which the table has fewer patients than it counts, unless table.toml names the right one.
func (o *loader) doubtRecordNumbers() {
	s := o.sheet
	if !o.mapping.Options.AsksDoubts || o.mapping.Patient != "" {
		return
	}

	present := noPatientColumn
	if s.patients != nil {
		present = s.patients.column
	}
	for _, c := range s.recordNumbers {
		if c.column != present && c.joinsPatients(s) {
			o.doubt(Finding{
				Message: fmt.Sprintf("the column %s looks like a patient's number, and some of its values repeat", tomlText(c.column)),
				Hint: fmt.Sprintf(`if it is one, write patient = %s in table.toml, and row = "all", "first" or "last" for the rows that count. `+
					"Otherwise write patient = %s", tomlText(c.column), tomlText(present)),
			})
		}
	}
}
