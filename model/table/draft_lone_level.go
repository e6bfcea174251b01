package table

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// oppositeLevels suggests a word for the empty cells beside a lone level.
var oppositeLevels = map[string]string{"1": "0", "0": "1", "true": "false", "y": "n", "ja": "nein", "dead": "alive", "alive": "dead"}

// draftLoneLevel makes a category of a column of "yes" or nothing, if table.toml says what nothing means. Otherwise it returns why the
// column is left out: the question of [loader.doubtLoneLevels] if that is open, and else the given reason.
func (d *drafter) draftLoneLevel(v *Variable, p *profile, why string) string {
	c := p.countValues()
	if !c.isConstant() || p.holdsIdentifiers() {
		return why
	}

	lone := c.levels[0]
	gaps, _, _ := p.missingTexts()
	rows := 0
	for _, s := range d.sheets {
		rows += s.rows
	}
	if p.rows < rows {
		gaps = append(gaps, "")
	}

	for _, m := range d.mappings {
		level := cmp.Or(m.meaningOf(v.Name, lone), lone)
		for _, gap := range gaps {
			if other := m.meaningOf(v.Name, gap); other != "" && !strings.EqualFold(other, level) {
				v.Levels = sortLevels([]string{level, other})
				return ""
			}
		}
	}

	isAnswered := slices.ContainsFunc(gaps, func(gap string) bool { return d.mappings[0].Recode[v.Name][gap] != nil })
	if gaps == nil || isAnswered {
		return why
	}
	other := "no"
	if areSynonyms(lone, "no") {
		other = "yes"
	}
	other = cmp.Or(oppositeLevels[strings.ToLower(lone)], other)
	return fmt.Sprintf("its only value is %q, and the other rows are empty. If empty means %q, write %s in a table.toml, below the line %s, "+
		"and import or name that file. If it means unknown, list both levels in a dictionary",
		lone, other, d.mappings[0].recodeLine(v.Name, gaps, other), d.mappings[0].sourceLine())
}

// sourceLine returns the line by which a table.toml beside the export names it.
func (m *Mapping) sourceLine() string {
	switch {
	case len(m.Command) > 0:
		return "command = […]"
	case m.Stored != NotStored: // a snapshot has not the export's name
		return `file = "…" with the name of the export`
	}
	return "file = " + tomlText(m.Source())
}

// meaningOf returns what a variable's text is recoded to, or "".
func (m *Mapping) meaningOf(variable, text string) string {
	to, err := plainText(m.Recode[variable][text])
	if err != nil { // it has no entry
		return ""
	}
	return to
}
