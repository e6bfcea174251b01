package table

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// This file finds the columns that several tables have in common.

// candidate is a column that may become a variable.
type candidate struct {
	name   string
	sought SoughtVariable
	in     []*profile // by table; nil if a table has no such column
	doubt  string     // why a table's similar column was not taken, or ""
}

// draftedColumn is a column of one table from which a draft may take a variable.
type draftedColumn struct {
	*profile
	header string // or the name that table.toml gives it
	sought SoughtVariable
}

// findCandidates pairs the columns of all tables.
func (d *drafter) findCandidates() error {
	d.byName = map[string]*candidate{}
	for i := range d.sheets {
		columns, err := d.usableColumns(i)
		if err != nil {
			return fmt.Errorf("%s: %w", d.mappings[i].Source(), err)
		}
		d.join(i, columns)
	}
	return nil
}

// usableColumns returns the columns of a table that have a header of their own, and are not refused.
func (d *drafter) usableColumns(table int) (columns []draftedColumn, err error) {
	s := d.sheets[table]
	m := d.mappings[table]
	profiles, err := d.profilers[table].profiles()
	if err != nil {
		return nil, err
	}

	mapped := map[string]string{}
	for _, name := range sortedKeys(m.Column) {
		if header := strings.TrimSpace(m.Column[name]); header != "" {
			mapped[header] = name
		}
	}

	for at, p := range profiles {
		switch _, count := s.find(p.name); {
		case p.name == "" && (p.rows == 0 || at == 0 && s.rowNames):
		case p.name == "":
			d.leaveOut(p.name, "it has no name")
		case count > 1:
			d.leaveOut(p.name, "another column has the same name")
		case d.options.Refuses != nil && d.options.Refuses(p.name):
			d.leaveOut(cmp.Or(mapped[p.name], p.name), "policy.toml refuses it")
		default:
			h := ParseHeading(cmp.Or(mapped[p.name], p.name))
			sought := SoughtVariable{Name: h.Name, Label: h.Label, Unit: h.Unit}
			if isName(mapped[p.name]) {
				sought.Name = mapped[p.name]
			}
			p.key = mapped[p.name]
			columns = append(columns, draftedColumn{p, h.Text, sought})
		}
	}
	return d.followColumnLines(table, columns)
}

// join adds a table's columns to the candidates that they match, and makes candidates of the others.
func (d *drafter) join(table int, columns []draftedColumn) {
	var variables []SoughtVariable
	for _, c := range d.candidates {
		variables = append(variables, c.sought)
	}
	var headers []string
	for _, column := range columns {
		headers = append(headers, column.header)
	}

	isJoined := map[int]bool{}
	for i, match := range PairHeadings(variables, headers, OtherUnit) {
		c := d.candidates[i]
		if match.IsAmbiguous || match.Closeness > Overqualified {
			c.doubt = cmp.Or(c.doubt, c.describeDoubt(match, headers, d.mappings[table].Source()))
			continue
		}

		column := columns[match.Columns[0]]
		isJoined[match.Columns[0]] = true
		c.in[table] = column.profile
		if match.Closeness == Overqualified { // the further tables must not have yet another unit
			c.sought = column.sought
		}
	}

	owners := d.ownersOfNames(headers)
	for at, column := range columns {
		if !isJoined[at] {
			isTaken := func(name string) bool {
				return d.byName[name] != nil || cmp.Or(owners[name], column.header) != column.header
			}
			d.addCandidate(freeName(column.sought.Name, isTaken), column).in[table] = column.profile
		}
	}
}

// ownersOfNames returns the headers for which names are reserved. A question that says status means the column of that header, and not an
// earlier "Status (before)". The outcome of a network means it in any letter case.
func (d *drafter) ownersOfNames(headers []string) map[string]string {
	owners := map[string]string{}
	for _, header := range headers {
		owners[header] = header
		if name := strings.ToLower(header); d.options.Training != nil && slices.Contains(d.options.Training.Decisive, name) {
			owners[name] = cmp.Or(owners[name], header)
		}
	}
	return owners
}

const writeMapping = ": write a dictionary and a table.toml to say how to read it"

// describeDoubt says why a candidate gets none of a table's columns with its name. It returns "" if there is no such column.
func (c *candidate) describeDoubt(match HeadingMatch, headers []string, source string) string {
	var similar []string
	for _, at := range match.Columns {
		if VariableName(headers[at]) == VariableName(c.sought.Name) {
			similar = append(similar, headers[at])
		}
	}

	switch {
	case similar == nil:
		return ""
	case match.IsAmbiguous:
		return fmt.Sprintf("in %s, %s%s", source, describeAmbiguity(similar), writeMapping)
	}
	own := c.sought.Heading()
	other := ParseHeading(similar[0])
	return fmt.Sprintf("it is in %s, and in %s in %s%s", own.Signs+own.Unit, other.Signs+other.Unit, source, writeMapping)
}

// freeName numbers a name until it is free.
func freeName(base string, isTaken func(string) bool) string {
	name := base
	for n := 2; isTaken(name); n++ {
		name = base + "_" + strconv.Itoa(n)
	}
	return name
}

func (d *drafter) addCandidate(name string, column draftedColumn) *candidate {
	c := &candidate{name: name, sought: column.sought, in: make([]*profile, len(d.sheets))}
	d.candidates = append(d.candidates, c)
	d.byName[name] = c
	return c
}

// column returns the column's name in the first table that has one.
func (c *candidate) column() string {
	at := slices.IndexFunc(c.in, func(p *profile) bool { return p != nil })
	return c.in[at].name
}

// assign makes the mappings read the tables' columns as a variable, unless a line of table.toml says otherwise.
func (d *drafter) assign(c *candidate) {
	for i, p := range c.in {
		if _, hasLine := d.mappings[i].Column[c.name]; p != nil && p.name != c.name && !hasLine {
			d.mappings[i].Column[c.name] = p.name
		}
	}
}

// shareThousands lets a table with 2023 show that another's 2.023 is more than a thousand.
func (c *candidate) shareThousands() {
	isThousands := slices.ContainsFunc(c.in, func(p *profile) bool { return p.numbers > 0 && p.fractions()+p.ambiguous+p.belowThousand == 0 })
	for _, p := range c.in {
		p.isThousands = isThousands
	}
}
