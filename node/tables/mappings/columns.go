package mappings

import (
	"bytes"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"consilium/internal/base/words"
	"consilium/model/formula"
	"consilium/model/table"
)

// SameName reports whether a header spells a name, in any letter case and punctuation, and with or without a unit in brackets.
func SameName(name, header string) bool {
	withoutUnit := header
	if at := strings.LastIndexAny(header, "(["); at > 0 {
		withoutUnit = header[:at]
	}

	folded := fold(name)
	return name == header || folded != "" && (folded == fold(header) || folded == fold(withoutUnit))
}

func fold(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, name)
}

// Inputs returns the columns from which a mapping takes a variable, given the headers of the file. It returns nil for a variable that
// the mapping leaves to the column of its name.
func Inputs(m *table.Mapping, variable string, headers []string) []string {
	text := strings.TrimSpace(m.Column[variable])
	if slices.Contains(headers, text) && text != "" {
		return []string{text}
	}
	if e, err := formula.Parse(text); err == nil {
		return e.Names()
	}
	return nil
}

// sampledRows is the number of rows that show how a file writes its numbers.
const sampledRows = 10_000

func headersOf(rows []byte, m table.Mapping) []string { return linesOf(rows, m, 0).Names }

// linesOf splits the first rows of a file into cells. Its Names are those of the file itself, or numbers if it has none. An
// unreadable file has none.
func linesOf(rows []byte, m table.Mapping, count int) *table.Lines {
	m.Columns = nil
	m.Patient = "none" // the column may be gone
	m.Row = ""
	lines, err := table.ReadFirstLines(rows, &m, count)
	if err != nil {
		return &table.Lines{}
	}
	return lines
}

// describeMisfit says why a mapping that has read a file with the headers before cannot read one with the headers now. It returns "" if
// it can.
func describeMisfit(m *table.Mapping, before, now []string) string {
	remains := func(header string) bool { return slices.Contains(now, header) }
	isPositional := m.Columns != nil && !slices.Equal(before, now)
	if isPositional || !slices.ContainsFunc(before, remains) {
		return "has other columns"
	}

	if gone := goneColumns(m, before, now); len(gone) > 0 {
		return "lacks " + quoteAll(gone)
	}
	return ""
}

// goneColumns returns the headers that a mapping has read in a file with the headers before, and that are not among those now.
func goneColumns(m *table.Mapping, before, now []string) []string {
	read := []string{m.Patient}
	for variable := range m.Column {
		read = append(read, Inputs(m, variable, before)...)
	}
	for variable := range m.Recode {
		if _, mapped := m.Column[variable]; !mapped {
			read = append(read, spellings(variable, before)...)
		}
	}

	return slices.DeleteFunc(slices.Clone(before), func(header string) bool {
		return header == "" || slices.Contains(now, header) || !slices.Contains(read, header)
	})
}

// changedColumns returns the columns of a file that a mapping would convert or recode. before has the headers of the file that the
// mapping was written for.
func changedColumns(m *table.Mapping, before []string, now *table.Lines) (changed []string) {
	if m.Columns != nil {
		before = m.Columns
	}

	for variable, text := range m.Column {
		inputs := Inputs(m, variable, before)
		isRenamed := slices.Contains(before, strings.TrimSpace(text))
		isComplete := !slices.ContainsFunc(inputs, func(input string) bool { return spellings(input, now.Names) == nil })
		if isComplete && (!isRenamed || m.Recode[variable] != nil) {
			for _, input := range inputs {
				changed = append(changed, spellings(input, now.Names)...)
			}
		}

		// The mapping has overridden the column of the variable's own name, from which studies would now read it.
		if own := spellings(variable, before); own != nil && !(isRenamed && slices.Equal(own, inputs)) {
			changed = append(changed, spellings(variable, now.Names)...)
		}
	}
	for variable := range m.Recode {
		if _, mapped := m.Column[variable]; !mapped {
			changed = append(changed, spellings(variable, now.Names)...)
		}
	}

	changed = append(changed, columnsWithCodes(m.Missing, now)...)
	slices.Sort(changed)
	return slices.Compact(changed)
}

// columnsWithCodes returns the columns that have one of the texts for a missing value which would pass for a number.
func columnsWithCodes(missing []string, lines *table.Lines) (headers []string) {
	for _, code := range missing {
		if _, err := strconv.ParseFloat(code, 64); err != nil || !strings.ContainsAny(code, "0123456789") {
			continue
		}

		for at, header := range lines.Names {
			if slices.ContainsFunc(lines.Rows, func(l table.Line) bool { return string(bytes.TrimSpace(l.Cells[at])) == code }) {
				headers = append(headers, header)
			}
		}
	}
	return headers
}

// spellings returns the headers that spell a name.
func spellings(name string, headers []string) (found []string) {
	for _, header := range headers {
		if SameName(name, header) {
			found = append(found, header)
		}
	}
	return found
}

func quoteAll(headers []string) string {
	quoted := make([]string, len(headers))
	for i, header := range headers {
		quoted[i] = strconv.Quote(header)
	}
	return words.Plural(len(headers), "the column") + " " + words.And(quoted)
}

// Unknown returns the names that match neither a column of a mapping's file nor a variable that it defines. It returns nil if the file
// cannot be read.
func Unknown(m *table.Mapping, names []string) []string {
	rows, _ := os.ReadFile(m.Path())
	headers := headersOf(rows, *m)
	if len(headers) == 0 {
		return nil
	}

	known := slices.AppendSeq(slices.Concat(headers, m.Columns), maps.Keys(m.Column))
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return slices.ContainsFunc(known, func(header string) bool { return SameName(name, header) })
	})
}
