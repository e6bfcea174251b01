package mappings

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/formula"
	"consilium/model/table"
)

// New patients come either as the hospital exports them, or from a script that has put them into the dictionary's terms. No file shows
// its units, since a patient of 100 pounds would fit as kilograms. So a mapping that converts applies only if a person names it.

// Conversions returns the inputs of new patients whose values would change under the mapping that applies by default, and the file of
// that mapping. Renamed columns and translated words change no value.
func (l Last) Conversions(e Export) (variables []string, path string, err error) {
	c := e.Found
	if c.Name == "" && l.Mapping != nil && l.Name != Own && !c.Mapping.IsListing() {
		if c, err = l.rereadFor(e); err != nil || c.Mapping == nil {
			return nil, "", err
		}
	}

	var headers []string
	for _, name := range e.Needed {
		v := e.Dictionary.Find(name)
		text := strings.TrimSpace(c.Mapping.Column[name])
		isComputed := computes(text, name, v)
		if isComputed && headers == nil { // "Weight (kg)" may be no expression, but a header
			headers = append(headersOf(e.Rows, *c.Mapping), l.headers()...)
		}
		if isComputed && !slices.Contains(headers, text) || recodesValue(c.Mapping.Recode[name], v) {
			variables = words.Add(variables, name)
		}
	}

	switch {
	case c.IsCopy:
		return variables, l.copyPath(), nil
	case c.Name == Own:
		return variables, l.ownPath(), nil
	}
	return variables, c.Name, nil
}

// computes reports whether an expression computes a number, or a category from a column of its own name. v is nil for a column that only
// the dictionary's expressions use.
func computes(expression, name string, v *table.Variable) bool {
	e, err := formula.Parse(expression)
	if err != nil || e.Kind == formula.Name || e.Names() == nil {
		return false
	}
	return v == nil || v.Levels == nil || spellings(name, e.Names()) != nil
}

// recodesValue reports whether a recoding replaces a valid value by another, as { 1 = "0", 2 = "1" } does.
func recodesValue(recoding map[string]any, v *table.Variable) bool {
	for from, meaning := range recoding {
		to := fmt.Sprint(meaning)
		if to == "" || from == to {
			continue
		}

		if v == nil || v.Levels == nil {
			if _, err := strconv.ParseFloat(from, 64); err == nil {
				return true
			}
		} else if at := levelOf(v, from); at >= 0 && at != levelOf(v, to) {
			return true
		}
	}
	return false
}

// levelOf returns the index of the level that a text names by itself or by its code, or −1.
func levelOf(v *table.Variable, text string) int {
	if at := slices.Index(v.Codes, text); at >= 0 {
		return at
	}
	return slices.IndexFunc(v.Levels, func(level string) bool { return strings.EqualFold(level, text) })
}

// headers returns the headers of the last import.
func (l Last) headers() []string {
	if l.Mapping == nil {
		return nil
	}
	stored, _ := os.ReadFile(l.Mapping.Path()) // a damaged snapshot must not keep its replacement out
	return headersOf(stored, *l.Mapping)
}

// adapt fits an inherited mapping to new patients who have all the columns that it reads. before has the headers of the export.
func (l Last) adapt(e Export, c Choice, before []string, now *table.Lines) Choice {
	m := c.Mapping
	if hasOtherMark(now, m.Decimal) {
		m.Decimal = ""
		c.Warning = fmt.Sprintf("%s has another decimal mark than %s says, and is read by its own", m.Source(), describe(l.Name))
	}

	// The mapping declares absent what the export lacked.
	for _, name := range e.Needed {
		if text, isMapped := m.Column[name]; isMapped && text == "" && spellings(name, before) == nil && slices.Contains(now.Names, name) {
			delete(m.Column, name)
		}
	}
	return c
}

// decimals matches the numbers that need a decimal mark. Three digits after the mark may be thousands.
var decimals = map[string]*regexp.Regexp{
	",": regexp.MustCompile(`^-?\d+,(\d{1,2}|\d{4,})$`),
	".": regexp.MustCompile(`^-?\d+\.(\d{1,2}|\d{4,})$`),
}

// hasOtherMark reports whether some numbers need the opposite of a decimal mark, and none needs that mark itself.
func hasOtherMark(lines *table.Lines, mark string) bool {
	needs := func(mark string) bool {
		return slices.ContainsFunc(lines.Rows, func(row table.Line) bool { return slices.ContainsFunc(row.Cells, decimals[mark].Match) })
	}
	return mark != "" && needs(strings.Trim(".,", mark)) && !needs(mark)
}

// keepSpellings returns the part of a mapping that only translates headers and words, for new patients in another layout than the export's.
// Such words are none of the dictionary's, so a file that lacks them loses nothing. rest has the part that could change a value.
func keepSpellings(m *table.Mapping, plain table.Mapping, headers []string) (kept, rest *table.Mapping) {
	plain.Column = maps.Clone(m.Column)
	maps.DeleteFunc(plain.Column, func(_, text string) bool { return !slices.Contains(headers, strings.TrimSpace(text)) })
	plain.Recode = m.Recode

	other := *m
	other.Recode = maps.Clone(m.Recode)
	maps.DeleteFunc(other.Recode, func(_ string, texts map[string]any) bool { return texts[""] == nil || texts[""] == "" })
	return &plain, &other
}
