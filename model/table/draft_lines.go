package table

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"consilium/model/formula"
)

// This file lets the lines of table.toml hold in a draft. It describes each column as it will be read, and not as it is written.

// followColumnLines replaces those columns of a table that its table.toml computes, takes from another column, or does without.
func (d *drafter) followColumnLines(table int, columns []draftedColumn) ([]draftedColumn, error) {
	s := d.profilers[table]
	m := d.mappings[table]
	for _, key := range sortedKeys(m.Column) {
		at := columnCalled(key, columns)
		text := strings.TrimSpace(m.Column[key])
		if _, count := s.find(text); text != "" && count > 0 {
			isRenamed := slices.ContainsFunc(columns, func(c draftedColumn) bool { return c.key == key })
			if at >= 0 && isRenamed {
				d.leaveOut(columns[at].name, "table.toml takes the variable of that name from another column")
				columns = slices.Delete(columns, at, at+1)
			}
			continue
		}

		h := ParseHeading(key)
		own := draftedColumn{s.begin(key), h.Text, SoughtVariable{Name: h.Name, Label: h.Label, Unit: h.Unit}}
		if at >= 0 {
			own = draftedColumn{s.begin(columns[at].name), columns[at].header, columns[at].sought}
		} else if !own.isNamed && len(d.sheets) == 1 { // the line may be meant for another dictionary
			continue
		}

		own.key = key
		sources, err := s.addResults(own.profile)
		switch {
		case err != nil:
			return nil, err
		case d.options.Refuses != nil && slices.ContainsFunc(append(sources, key), d.options.Refuses):
			d.leaveOut(key, "policy.toml refuses it")
			if at >= 0 {
				columns = slices.Delete(columns, at, at+1)
			}
		case at < 0:
			columns = append(columns, own)
		case text != "" && sources == nil: // the reading reports the mistake in the expression
			columns[at].key = key
		default:
			columns[at] = own
		}
	}
	return columns, nil
}

// columnCalled returns the index of the column whose header a key spells, among those that no line uses yet, or else −1.
func columnCalled(key string, columns []draftedColumn) int {
	for _, spell := range []func(string) string{strings.TrimSpace, plainKey, VariableName} {
		name := plainKey(key)
		isCalled := func(c draftedColumn) bool { return c.key == "" && (spell(c.name) == key || spell(c.name) == name) }
		if at := slices.IndexFunc(columns, isCalled); at >= 0 {
			return at
		}
	}
	return -1
}

// addResults adds the results of a profile's line in table.toml. It returns the columns that the line reads, or nil if it has no results.
func (s profiler) addResults(p *profile) (sources []string, err error) {
	p.isComputed = true
	if s.mapping.Column[p.key] == "" {
		return nil, nil
	}
	o, err := s.load(s.mapping, &Dictionary{Variables: []Variable{{Name: p.key}}, Missing: FixedMissing}, true)
	if err != nil {
		return nil, err
	}

	results := o.results(o.byName[p.key])
	for row, x := range results.Values {
		var cell string
		switch {
		case math.IsNaN(x) || math.IsInf(x, 0):
		case results.Levels != nil:
			cell = results.Levels[int(x)]
		case results.Date:
			cell = dayText(x)
		default:
			cell = strconv.FormatFloat(tidy(x), 'f', -1, 64)
		}
		p.add([]byte(cell), true, s.patientAt(p, o.lines[row]))
	}

	if results.Values == nil {
		return nil, nil
	}
	return append([]string{}, o.byName[p.key].columns()...), nil
}

// results evaluates the expression that table.toml has for a target. It returns no values if there is none, or if it has a mistake.
func (o *loader) results(t *target) formula.Column {
	if t.expr == nil {
		return formula.Column{}
	}

	columns := map[string]formula.Column{}
	for name, in := range t.inputs {
		columns[name] = in.column()
	}
	results, err := evaluate(*t.expr, len(o.lines), columns)
	if err != nil {
		return formula.Column{}
	}
	return results
}

// draftedNumbers returns the values of a number or a date that is being drafted, or nil if the table has none.
func (o *loader) draftedNumbers(v *Variable) []float64 {
	t := o.byName[v.Name]
	if t.plain != nil {
		return t.plain.values
	}

	values := o.results(t).Values
	for row, x := range values {
		if math.IsInf(x, 0) {
			values[row] = math.NaN()
		}
	}
	return values
}

// adoptLines gives a variable's name to the lines that the tables have for its column, in whichever spelling.
func (d *drafter) adoptLines(c *candidate, name string) {
	for i, m := range d.mappings {
		p := c.in[i]
		spellings := []string{plainKey(c.name), plainKey(name), plainKey(p.name), plainKey(p.key)}
		moveLine(m.Column, p.key, name)
		for _, key := range sortedKeys(m.Recode) {
			isOthers := d.byName[key] != nil && d.byName[key] != c || d.dictionary.Find(key) != nil
			if slices.Contains(spellings, plainKey(key)) && !isOthers {
				moveLine(m.Recode, key, name)
			}
		}
	}
}

// profilesAsRead returns the profiles of a variable's columns after their recodings, to which it adds those of synonyms.
func (d *drafter) profilesAsRead(c *candidate, name string) ([]*profile, error) {
	profiles, err := d.recodedProfiles(c, name)
	if err != nil || !d.recodeSynonyms(c, name, profiles) {
		return profiles, err
	}
	return d.recodedProfiles(c, name)
}

func (d *drafter) recodedProfiles(c *candidate, name string) (profiles []*profile, err error) {
	for i, p := range c.in {
		if recoding := d.mappings[i].Recode[name]; len(recoding) > 0 && !p.isComputed {
			if p, err = d.profilers[i].recodedProfile(p, recoding); err != nil {
				return nil, err
			}
		}
		profiles = append(profiles, p)
	}
	return profiles, nil
}

// recodedProfile describes a column again, with the meanings in place of the recoded cells.
func (s profiler) recodedProfile(written *profile, recoding map[string]any) (*profile, error) {
	var meanings []string
	var known rules
	for _, from := range sortedKeys(recoding) {
		to, _ := plainText(recoding[from]) // was checked when it was read
		known.add(from, strings.Replace(from, ",", ".", 1), float64(len(meanings)))
		meanings = append(meanings, to)
	}

	p := s.begin(written.name)
	p.classes, p.identifies = written.classes, written.identifies
	p.isRowNumber, p.isPatientNumber = written.isRowNumber, written.isPatientNumber
	err := s.byColumn([]int{written.at}, func(_, _ int, lines []int, cells [][]byte) {
		for j, cell := range cells {
			isStored := s.isStored(lines[j], written.at)
			if at, isRecoded := known.lookUp(string(trim(cell)), '.'); isRecoded {
				cell, isStored = []byte(meanings[int(at)]), true
			}
			p.add(cell, isStored, s.patientAt(p, lines[j]))
		}
	}, nil)
	s.settleLists(&p.cellFormats, s.mapping)
	return p, err
}
