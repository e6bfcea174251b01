package table

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"consilium/internal/base/words"
)

// A private model takes a category's levels for a first list: see [Tolerance.OpenLevels]. A cell is the level that it spells or is a
// synonym of. Any other keeps its text, so that a further level can be added once the table has been read.

// flagMeanings has the two meanings of each kind of flag.
var flagMeanings = [][2]string{{"no", "yes"}, {"female", "male"}, {"alive", "dead"}}

// synonymOf returns the level that a text means. A category must have both meanings of a flag, since "f" is false beside true, but female
// beside male. Stored models depend on this rule and on the synonyms.
func (v *Variable) synonymOf(text string) (level int, found bool) {
	for _, pair := range slices.Concat(flagMeanings, [][2]string{{"other", "other"}}) {
		side := slices.IndexFunc(pair[:], func(meaning string) bool { return areSynonyms(text, meaning) })
		if side < 0 {
			continue
		}

		// 1 need not mean yes if the dictionary has codes, or an earlier level such as "unknown".
		levels := v.levelsMeaning(pair)
		isPlainFlag := v.Codes == nil && max(levels[0], levels[1]) < 2
		if min(levels[0], levels[1]) >= 0 && (isPlainFlag || !hasDigit([]byte(text))) {
			return levels[side], true
		}
	}
	return 0, false
}

// levelsMeaning returns the level with each of two meanings, or −1 if there is none, or a second word such as "negative" beside "no".
func (v *Variable) levelsMeaning(pair [2]string) (levels [2]int) {
	for side, meaning := range pair {
		first := slices.IndexFunc(v.Levels, func(level string) bool { return areSynonyms(level, meaning) })
		isSecond := func(level string) bool { return areSynonyms(level, meaning) && !hasDigit([]byte(level)) }
		if levels[side] = first; slices.ContainsFunc(v.Levels[first+1:], isSecond) {
			levels[side] = -1
		}
	}
	return levels
}

// OpenLevels finds the levels of a category as the reader does, and takes further ones.
type OpenLevels struct {
	Variable
	rules rules
}

// Open returns the levels of a copy of the category.
func (v *Variable) Open() *OpenLevels {
	l := &OpenLevels{Variable: *v}
	l.Levels, l.Codes = slices.Clip(l.Levels), slices.Clip(l.Codes)
	v.levelRules(&l.rules)
	return l
}

// Find returns the level of a text.
func (l *OpenLevels) Find(text string) (level int, found bool) {
	if x, found := l.rules.lookUp(text, '.'); found {
		return int(x), true
	}
	if x, found := l.rules.folded[strings.ToLower(text)]; found && !math.IsNaN(x) {
		return int(x), true
	}
	return l.synonymOf(text)
}

// Add makes a text the last level. It reports false if the text has a level already, or cannot be one.
func (l *OpenLevels) Add(text string) bool {
	if _, found := l.Find(text); found || !CanBeLevel(text) || len(l.Levels) >= MostLevels {
		return false
	}

	l.rules.addLevel(text, float64(len(l.Levels)))
	l.Levels = append(l.Levels, text)
	if l.Codes != nil {
		l.Codes = append(l.Codes, text)
	}
	return true
}

// Spellings returns the usual texts that are read as a level: itself and its synonyms, in small letters, in capitals and capitalised.
func (l *OpenLevels) Spellings(level int) (texts []string) {
	texts = []string{l.Levels[level]}
	for _, word := range slices.Concat(texts, slices.Concat(valueSynonyms...)) {
		small := strings.ToLower(word)
		for _, text := range []string{small, strings.ToUpper(word), words.Capital(small)} {
			if meant, found := l.Find(text); found && meant == level {
				texts = words.Add(texts, text)
			}
		}
	}
	return texts
}

// WithLevelsOf returns a category's column once it has further levels, which v lists after those of the table's dictionary.
func (t *Table) WithLevelsOf(v *Variable) []float64 {
	texts := t.Unlisted[v.Name]
	if texts == nil {
		return t.Columns[v.Name]
	}

	levels := v.Open()
	values := make([]float64, len(texts))
	for i, text := range texts {
		values[i] = Unlisted(i)
		if level, found := levels.Find(text); found {
			values[i] = float64(level)
		}
	}

	column := slices.Clone(t.Columns[v.Name])
	for row, x := range column {
		if IsUnlisted(x) {
			column[row] = values[UnlistedIndex(x)]
		}
	}
	return column
}

// maxLevelBytes limits the length of a further level.
const maxLevelBytes = 100

// CanBeLevel reports whether a text is a short printable line in the form in which the reader keeps a cell. A further level may come from
// a peer, and is shown in terminals and on pages.
func CanBeLevel(text string) bool {
	isHidden := func(r rune) bool { return !unicode.IsGraphic(r) && !unicode.Is(unicode.Join_Control, r) }
	return text != "" && len(text) <= maxLevelBytes && utf8.ValidString(text) && !strings.ContainsFunc(text, isHidden) &&
		text == unlistedText(trim([]byte(text)), '.')
}

// unlistedText returns the form in which a trimmed cell is kept. 2 and 2.0 are one text, as they are one level.
func unlistedText(cell []byte, mark byte) string {
	text := norm.NFC.String(string(cell))
	if decimal, isNumber := plainDecimal(text, mark); isNumber && !isCode(text) {
		return decimal
	}
	return text
}

// openCategory is what the reader keeps of a column with open levels.
type openCategory struct {
	variable *Variable
	synonyms []string       // each with its level, for the report
	texts    []string       // that are unlisted
	index    map[string]int // into texts
}

// openLevels prepares the inputs' categories for reading. A draft reads its tables again once it has settled its variables.
func (o *loader) openLevels() {
	if tolerance := o.mapping.Options.Tolerance; tolerance == nil || !tolerance.OpenLevels || o.drafting {
		return
	}

	o.assignTreatments()
	for _, t := range o.targets {
		if t.treatment == asInput && t.variable.Levels != nil {
			t.open = &openCategory{variable: t.variable, index: map[string]int{}}
			if t.plain != nil {
				t.plain.open = t.open
			}
		}
	}
}

// readSynonym returns the level that a text means.
func (c *openCategory) readSynonym(text string) (float64, bool) {
	level, found := c.variable.synonymOf(text)
	if found {
		c.synonyms = words.Add(c.synonyms, fmt.Sprintf("%s as %s", tomlText(strings.ToLower(text)), tomlText(c.variable.Levels[level])))
	}
	return float64(level), found
}

// keep returns the value of a cell that has no level.
func (c *openCategory) keep(cell []byte, mark byte) float64 {
	text := unlistedText(cell, mark)
	at, isKnown := c.index[text]
	if !isKnown {
		at = len(c.texts)
		c.index[text] = at
		c.texts = append(c.texts, text)
	}
	return Unlisted(at)
}

// closeLevels hands the unlisted texts of an open category to the table, and its synonyms to the report.
func (o *loader) closeLevels(t *target, table *Table) {
	if t.open.synonyms != nil {
		o.report.note(t.name, "reads "+words.And(t.open.synonyms))
	}
	if t.open.texts == nil {
		return
	}

	if table.Unlisted == nil {
		table.Unlisted = map[string][]string{}
	}
	table.Unlisted[t.name] = t.open.texts
}
