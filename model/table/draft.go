package table

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"consilium/internal/words"
)

// LeftOut is a column that is no variable, and the reason.
type LeftOut struct {
	Column string `json:"column"`
	Why    string `json:"why"`
}

// drafting works out the variables of some tables from their cells.
type drafting struct {
	sheets   []*sheet
	mappings []*Mapping // of which the columns are set
	// keeps says that no person is asked. A number that may mean missing then counts as a value.
	keeps bool

	dictionary *Dictionary
	questions  map[string]string   // about variables, for readers of the draft
	kept       map[string][]string // values of variables that may mean missing
	left       []LeftOut
}

// candidate is a column that may become a variable. It has the column of that name in each table, or nil if a table has none.
type candidate struct {
	name string
	in   []*profile
}

// columns finds the columns of several tables by their names.
func (d *drafting) columns() (all []*candidate, err error) {
	byName := map[string]*candidate{}
	for i, s := range d.sheets {
		profiles, err := s.profiles()
		if err != nil {
			return nil, fmt.Errorf("%s: %w", d.mappings[i].Source(), err)
		}
		named := map[string]string{} // by table.toml
		for name, text := range d.mappings[i].Column {
			named[text] = name
		}
		for at, p := range profiles {
			if _, count := s.find(p.name); p.name == "" || count > 1 {
				if p.name != "" {
					d.leave(p.name, "another column has the same name")
				} else if p.rows > 0 && (at > 0 || !s.rowNames) {
					d.leave(p.name, "it has no name")
				}
				continue
			}
			base := cmp.Or(named[p.name], variableName(p.name))
			name := base
			for n := 2; byName[name] != nil && byName[name].in[i] != nil; n++ {
				name = base + "_" + strconv.Itoa(n)
			}
			if byName[name] == nil {
				byName[name] = &candidate{name: name, in: make([]*profile, len(d.sheets))}
				all = append(all, byName[name])
			}
			byName[name].in[i] = p
		}
	}
	return all, nil
}

// column returns the column's name in the first table that has one.
func (c *candidate) column() string {
	at := slices.IndexFunc(c.in, func(p *profile) bool { return p != nil })
	return c.in[at].name
}

// assign makes the mappings read the tables' columns as a variable.
func (d *drafting) assign(c *candidate) {
	for i, p := range c.in {
		if p != nil && p.name != c.name {
			d.mappings[i].Column[c.name] = p.name
		}
	}
}

func (d *drafting) leave(column, why string) {
	if l := (LeftOut{Column: column, Why: why}); !slices.Contains(d.left, l) {
		d.left = append(d.left, l)
	}
}

// draft drafts the variables and their ranges, and reads the tables with them.
func (d *drafting) draft() (tables []*Table, reports []*Report, err error) {
	all, err := d.columns()
	if err != nil {
		return nil, nil, err
	}
	d.dictionary, d.questions = &Dictionary{Missing: []string{""}}, map[string]string{}
	d.kept = map[string][]string{}
	for _, c := range all {
		if !d.draftFromFiles(c) {
			d.variable(c)
		}
	}
	var opened []*opening
	for i, s := range d.sheets {
		o, err := s.open(d.mappings[i], d.dictionary, true)
		if err != nil {
			return nil, nil, fmt.Errorf("%s: %w", d.mappings[i].Source(), err)
		}
		opened = append(opened, o)
	}
	var empty []string
	for i := range d.dictionary.Variables {
		if v := &d.dictionary.Variables[i]; v.Levels == nil && v.File == nil && !d.setRange(v, opened) {
			empty = append(empty, v.Name)
		}
	}
	for _, o := range opened {
		for _, name := range sortedKeys(d.kept) {
			if d.keeps { // a draft asks instead
				o.report.note(name, fmt.Sprintf("%s counts as a value; if it means missing, a dictionary says so: missing = %s",
					words.And(d.kept[name]), tomlValues(d.kept[name])))
			}
		}
		tables, reports = append(tables, o.finish()), append(reports, o.report)
	}
	d.drop(empty, tables, reports)
	if len(d.dictionary.Variables) == 0 {
		var all []string
		for _, c := range d.left {
			all = append(all, fmt.Sprintf("%q: %s", c.Column, c.Why))
		}
		return nil, nil, fmt.Errorf("no column can be a variable: %s", strings.Join(all, "; "))
	}
	return tables, reports, nil
}

// drop removes variables without any readable value.
func (d *drafting) drop(names []string, tables []*Table, reports []*Report) {
	if names == nil {
		return
	}
	d.dictionary.Variables = slices.DeleteFunc(d.dictionary.Variables, func(v Variable) bool { return slices.Contains(names, v.Name) })
	for i, t := range tables {
		for _, name := range names {
			d.leave(cmp.Or(d.mappings[i].Column[name], name), "no value in it can be read")
			delete(t.Columns, name)
			delete(d.mappings[i].Column, name)
		}
		r := reports[i]
		r.Findings = slices.DeleteFunc(r.Findings, func(f Finding) bool { return slices.Contains(names, f.Variable) })
		r.Missing = slices.DeleteFunc(r.Missing, func(m Missing) bool { return slices.Contains(names, m.Variable) })
	}
}

// variable drafts the variable of a column, or notes why the column is left out.
func (d *drafting) variable(c *candidate) {
	var all *profile
	for i, p := range c.in {
		if p == nil {
			d.leave(c.column(), "there is no such column in "+d.mappings[i].Source())
			return
		}
		if _, why := p.variable(); why == isEmpty {
			continue
		}
		if all == nil {
			all = p.clone()
		} else if why := all.unlike(p); why != "" {
			d.leave(p.name, why+" in "+d.mappings[i].Source()+": a dictionary and a table.toml say what is meant")
			return
		} else {
			all.merge(p)
		}
	}
	if all == nil {
		d.assign(c) // another table may have values
		d.leave(c.column(), isEmpty)
		return
	}
	v, why := all.variable()
	if why != "" {
		d.leave(all.name, why)
		return
	}
	if v.Name = c.name; d.keeps && isName(c.column()) {
		v.Name = c.column() // as it stands in the file
	}
	c.name = v.Name
	sure, _, _ := all.missingTexts()
	for _, text := range sure {
		if !slices.Contains(d.dictionary.Missing, text) {
			d.dictionary.Missing = append(d.dictionary.Missing, text)
		}
	}
	if v.Levels == nil {
		v.Range = [2]float64{-math.MaxFloat64 / 4, math.MaxFloat64 / 4}
	} else {
		d.askLevels(&v)
	}
	d.assign(c)
	d.dictionary.Variables = append(d.dictionary.Variables, v)
}

// askLevels asks whether some levels mean missing. It removes numbers that hardly mean anything else.
func (d *drafting) askLevels(v *Variable) {
	var levels, perhaps []string
	for _, level := range v.Levels {
		switch {
		case !d.keeps && isMissingCode(level) && len(v.Levels) > 2:
			v.Missing = append(v.Missing, level)
			continue
		case meansMissing(level):
			perhaps = append(perhaps, level)
		}
		levels = append(levels, level)
	}
	if v.Levels = levels; perhaps != nil {
		d.kept[v.Name] = perhaps
		d.questions[v.Name] = fmt.Sprintf("does %s mean missing? Then it is no level, but missing = %s", words.And(tomlTexts(perhaps)),
			tomlList(perhaps))
	}
	if v.Missing != nil {
		d.questions[v.Name] = "does " + strings.Join(v.Missing, ", ") + " mean missing?"
	}
}

// setRange sets the range over all tables. It returns false if there is no value.
func (d *drafting) setRange(v *Variable, opened []*opening) bool {
	var values []float64
	for _, o := range opened {
		switch in := o.byName[v.Name].plain; {
		case in == nil:
		case values == nil:
			values = slices.Clip(in.values)
		default:
			values = append(values, in.values...)
		}
	}
	if !slices.ContainsFunc(values, func(x float64) bool { return x == x }) {
		return false
	}
	gone, asked := v.setRangeOf(values, d.keeps)
	for _, o := range opened {
		for i, in := 0, o.byName[v.Name].plain; len(gone) > 0 && in != nil && i < len(in.values); i++ {
			if slices.Contains(gone, in.values[i]) {
				in.values[i] = math.NaN()
			}
		}
	}
	switch {
	case len(gone) > 0:
		d.questions[v.Name] = "does " + strings.Join(v.Missing[len(v.Missing)-len(gone):], ", ") +
			" mean missing? It stands apart from all others"
	case len(asked) > 0:
		d.kept[v.Name] = asked
		d.questions[v.Name] = "does " + strings.Join(asked, ", ") + " mean missing? It stands apart from all others. If so, write " +
			"missing = [" + strings.Join(asked, ", ") + "]"
	}
	return true
}

// missingCodes are numbers that often mean missing, and probably do so where they are far from all other values.
var missingCodes = []float64{-1, -7, -8, -9, -99, -999, -9999, 99, 99.9, 888, 999, 999.9, 9999, 99999, 999999}

// endOfTime is the year from which on a date stands for "without end".
const endOfTime = 2200

// spread has the figures from which the range of numbers is computed. It keeps codes apart: dates without an end, 0 and
// missingCodes.
type spread struct {
	least, most float64
	decimals    int
	some        []float64 // for the median
	codes       map[float64]int
}

func (s *spread) add(x float64) {
	s.least, s.most = min(s.least, x), max(s.most, x)
	for s.decimals < 7 && math.Abs(x*exact[s.decimals]-math.Round(x*exact[s.decimals])) > 1e-6 {
		s.decimals++
	}
}

func (v *Variable) spread(values []float64) *spread {
	s := &spread{least: math.Inf(1), most: math.Inf(-1), codes: map[float64]int{}}
	every := 1 + len(values)/10_000
	for i, x := range values {
		switch {
		case x != x:
		case v.Date && x >= endOfTime*365.2425-719528, !v.Date && (x == 0 || slices.Contains(missingCodes, x)):
			s.codes[x]++
		default:
			if s.add(x); i%every == 0 {
				s.some = append(s.some, x)
			}
		}
	}
	if s.least > s.most { // all are codes, which makes them values
		s.some = sortedKeys(s.codes)
		for _, x := range s.some {
			s.add(x)
		}
	}
	slices.Sort(s.some)
	return s
}

// setRangeOf sets a variable's range and step from its values. The range ends at round numbers beyond them, since the greatest
// value belongs to a patient.
//
// gone has the codes that are far from all other values and so mean missing. With keeps there are none. asked has codes, such as
// 0 and -1, that a person has to decide about.
func (v *Variable) setRangeOf(values []float64, keeps bool) (gone []float64, asked []string) {
	s := v.spread(values)
	least, most, decimals, codes := s.least, s.most, s.decimals, s.codes
	if v.Date {
		for _, day := range sortedKeys(codes) {
			if day > most {
				gone, v.Missing = append(gone, day), append(v.Missing, dayText(day))
			}
		}
		v.Range = [2]float64{startOfYear(least, 0), startOfYear(most, 1)}
		return gone, nil
	}
	median := least
	if len(s.some) > 0 {
		median = s.some[len(s.some)/2]
	}
	for _, code := range sortedKeys(codes) {
		apart := code > 1.5*most && most > 0
		switch {
		case code < 0:
			apart = s.least >= 0
		case code == 0: // a body-mass index, but not a number of children
			apart = s.least > median/4 && s.least*exact[decimals] >= 20
		}
		apart = apart && (codes[code] >= sharedRows || math.Abs(code) >= 888 || code < 0)
		if apart && !keeps && code != 0 && code != -1 {
			gone, v.Missing = append(gone, code), append(v.Missing, plainNumber(code))
			continue
		}
		if least, most = min(least, code), max(most, code); apart {
			asked = append(asked, plainNumber(code))
		}
	}
	v.Range = widen(least, most, 1/exact[decimals])
	if least > 0 && v.Range[0] == 0 && (decimals > 0 || keeps) {
		v.Range[0] = min(least, 1/exact[decimals]) // log(x) is defined
	}
	if decimals < 7 {
		v.Step = 1 / exact[decimals]
	}
	return gone, asked
}

// widen returns the next round numbers outside a range. It stays at 0 or above for values that are never negative.
func widen(least, most, step float64) [2]float64 {
	size := math.Floor(math.Log10(max(most-least, step)) + 1e-9)
	round := func(x float64, up float64) float64 {
		if size < 0 {
			perUnit := math.Pow(10, -size)
			return (math.Floor(x*perUnit) + up) / perUnit
		}
		unit := math.Pow(10, size)
		return (math.Floor(x/unit) + up) * unit
	}
	low, high := round(least, 0), round(most, 1)
	if low == least {
		low = round(least, -1)
	}
	if least >= 0 {
		low = max(low, 0)
	}
	return [2]float64{low, high}
}

func startOfYear(day float64, later int) float64 {
	year := dayText(day)[:4]
	d, _ := parts([]byte(year + "-01-01"))
	d.part[0] += later
	start, _ := d.days(yearFirst)
	return start
}
