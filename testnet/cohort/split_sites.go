package cohort

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/table"
)

// site is a value of the column that names the hospitals.
type site struct {
	rank float64 // the number, or the index of the level
	text string
}

func compareSites(a, b site) int {
	return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(a.text, b.text))
}

// siteColumn is the column that names the hospitals.
type siteColumn struct {
	variable *table.Variable
	rows     []site
	patient  string // the table's column that identifies patients, unless it is a guess or there is none
}

// readSites reads the column about.Split. It does without the study's dictionary, which seldom has such a variable, and keeps the rare
// values that an ordinary draft takes for missing.
func readSites(ctx context.Context, file string, about Asked) (*siteColumn, error) {
	name := about.Split
	c, left, _, err := readUndecided(ctx, "", []string{file}, Asked{
		Variables: []string{name}, Levels: []string{name}, Encoding: about.Encoding, Answers: about.Answers, Rules: table.CurrentRules,
	})
	if err != nil {
		return nil, fmt.Errorf("split: %w", err)
	}
	v, err := (&split{column: name}).variable(c.Dictionary, left)
	if err != nil {
		return nil, err
	}

	values := c.Tables[0].Columns[v.Name]
	if missing := table.CountValues(values, math.IsNaN); missing > 0 {
		return nil, fmt.Errorf("split: %s is missing in %s, and every row needs a hospital: fill it in, or remove those rows",
			name, words.Count(missing, "row"))
	}
	cells, report, err := readCells(ctx, file, about, v)
	if err != nil {
		return nil, fmt.Errorf("split: %w", err)
	}

	column := &siteColumn{variable: v}
	if !report.Account.IsGuessed { // a guess refuses no table: each site then counts its own rows of a patient, as its node would
		column.patient = report.Account.Column
	}
	keepsSpelling := len(cells) == len(values)
	for row, value := range values {
		s := site{rank: value, text: strconv.FormatFloat(value, 'f', -1, 64)}
		if v.Levels != nil {
			s.text = v.Levels[int(value)]
		}
		if keepsSpelling {
			s.text = spellCode(s.text, cells[row])
		}
		column.rows = append(column.rows, s)
	}
	return column, nil
}

// readCells returns the texts of a drafted variable's cells, without the empty ones.
func readCells(ctx context.Context, file string, about Asked, v *table.Variable) ([]string, *table.Report, error) {
	m, err := about.MappingOf(file)
	if err != nil {
		return nil, nil, err
	}

	d := &table.Dictionary{Variables: []table.Variable{{Name: v.Name, Label: v.Label, Text: true, File: []string{}}}}
	t, report, err := table.Open(ctx, m, d)
	if err != nil {
		return nil, nil, err
	}
	var cells []string
	for _, at := range t.Columns[v.Name] {
		if !math.IsNaN(at) {
			cells = append(cells, t.Files[v.Name][int(at)])
		}
	}
	return cells, report, nil
}

// spellCode returns a site's text with the trailing zeros of its cell. The reader takes 1.1 and 1.10 for one number, but as codes they
// are the first and the tenth centre of a country. 1 and 1.0 remain one site.
func spellCode(text, cell string) string {
	cell = strings.Replace(cell, ",", ".", 1)
	x, err := strconv.ParseFloat(cell, 64)
	if err == nil && x != math.Trunc(x) && strings.Trim(cell, "0") == strings.Trim(text, "0") {
		return cell
	}
	return text
}

// hospitalNames names a hospital after each site. A number gets the column's name in front, since faults take a number for a position.
func (c *siteColumn) hospitalNames(sites []site) (names []string, err error) {
	for _, s := range sites {
		name := latinName(s.text)
		if strings.Trim(name, "0123456789-") == "" {
			name = latinName(c.variable.Name + " " + s.text)
		}
		name = name[:min(len(name), maxNameLength)]

		if other := slices.Index(names, name); other >= 0 {
			return nil, fmt.Errorf("split: the values %q and %q of %s would give two hospitals the same name, %s: if they are one "+
				"hospital, spell them alike, and otherwise rename one so that they differ in their first %d Latin letters or digits",
				sites[other].text, s.text, c.variable.Name, name, maxNameLength)
		}
		names = append(names, name)
	}
	return names, nil
}
