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
// column is left out: for an outcome the question of [loader.doubtLoneLevels], and else the given reason.
func (d *drafter) draftLoneLevel(v *Variable, p *profile, why string) string {
	isOutcome := d.options.Training != nil && slices.ContainsFunc(d.options.Training.Decisive, func(name string) bool {
		return strings.EqualFold(name, v.Name) || VariableName(name) == VariableName(p.name)
	})
	c := p.countValues()
	if !c.isConstant() || p.holdsIdentifiers() || d.unattended && !isOutcome { // the dot of a saved run must gain no input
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
	if !isOutcome || gaps == nil || isAnswered {
		return why
	}
	other := "no"
	if areSynonyms(lone, "no") {
		other = "yes"
	}
	other = cmp.Or(oppositeLevels[strings.ToLower(lone)], other)
	return fmt.Sprintf("its only value is %q, and the other rows are empty. If empty means %q, write %s in table.toml, and import or name "+
		"that file. If it means unknown, list both levels in a file for --dictionary", lone, other, d.mappings[0].recodeLine(v.Name, gaps, other))
}

// meaningOf returns what a variable's text is recoded to, or "".
func (m *Mapping) meaningOf(variable, text string) string {
	to, err := plainText(m.Recode[variable][text])
	if err != nil { // it has no entry
		return ""
	}
	return to
}
