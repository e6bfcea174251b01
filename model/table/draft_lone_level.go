package table

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// oppositeLevels suggests a word for the empty cells beside a lone level.
var oppositeLevels = map[string]string{"1": "0", "0": "1", "true": "false", "y": "n", "ja": "nein", "dead": "alive", "alive": "dead"}

// describeLoneLevel returns why a column of "yes" or nothing is left out: the question of [loader.doubtLoneLevels] if that is open, and
// else the given reason.
func (d *drafter) describeLoneLevel(variable string, p *profile, why string) string {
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

	isAnswered := slices.ContainsFunc(gaps, func(gap string) bool { return d.mappings[0].Recode[variable][gap] != nil })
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
		lone, other, d.mappings[0].recodeLine(variable, gaps, other), d.mappings[0].sourceLine())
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
