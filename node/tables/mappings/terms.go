package mappings

import (
	"bytes"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/table"
)

// New patients come either as the hospital exports them, or from a script that has put them into the dictionary's terms. Names, levels and
// decimal marks can show which. Ranges never choose, since a patient of 100 pounds would fit as kilograms: they only refuse a reading.

// minMisfits is the number of rows that must fit only the other reading before a file is refused.
const minMisfits = 10

// AmbiguousError says that a person has to choose whether the last import's mapping applies to new patients.
type AmbiguousError struct {
	Path string // of the mapping
	text string
}

func (e *AmbiguousError) Error() string { return e.text }

// UnclearUnits has the variables that the last import's mapping converts, and whose unit a file of new patients does not show.
type UnclearUnits struct {
	Variables []string
	Path      string   // of the mapping
	Lacks     []string // the export's headers that the file needs before that mapping can read it
}

// signs says what a file of new patients shows about its terms.
type signs struct {
	ofDictionary []string // such as "levels"
	ofExport     bool     // it has a column or a code that needs the mapping

	// sameHeader has the numbers that the mapping computes from a column which is still there, apart from letter case. The other signs
	// prove nothing about their units.
	sameHeader []string
}

func (s signs) showDictionary() bool { return s.ofDictionary != nil && !s.ofExport }

// chooseTerms decides whether an inherited mapping applies to new patients who have all the columns that it reads.
func (l Last) chooseTerms(e Export, c Choice, imported *table.Lines) (Choice, error) {
	lines := linesOf(e.Rows, *c.Mapping)
	if added := e.findAdded(c.Mapping, imported.Names, lines.Names); added != nil {
		maps.DeleteFunc(c.Mapping.Column, func(name, _ string) bool { return slices.Contains(added, name) })
		c.Warning = fmt.Sprintf("%s has %s, which the last import lacked, and which the model takes unconverted", c.Mapping.Source(),
			words.And(added))
	}

	used := onlyFor(c.Mapping, e.Needed)
	if e.hasOtherMark(*c.Mapping, used.Decimal) {
		c.Mapping.Decimal = ""
		c.Warning = fmt.Sprintf("%s has another decimal mark than %s says, and is read by its own", c.Mapping.Source(), describe(l.Name))
	}
	if len(used.Column)+len(used.Recode) == 0 || used.Columns != nil {
		return c, nil
	}

	unconverted := *c.Mapping // with its sheet, its dates and its choice of rows
	unconverted.Column = nil
	unconverted.Recode = nil
	switch s := e.findSigns(used, unconverted, imported); {
	case s.showDictionary():
		return l.takeAsItIs(e, c, unconverted, s, imported.Names)
	case s.ofExport && s.ofDictionary == nil:
		return c, nil
	}

	// A mapping that states no decimal mark reads both, so this may still be an export.
	if c.Warning == "" && len(used.Column) > 0 && hasCell(imported, decimalComma) && hasCell(lines, decimalPoint) &&
		!hasCell(lines, decimalComma) {
		c.Warning = fmt.Sprintf("%s has decimal points, unlike the last import, but is converted by %s; if it is in the dictionary's units, "+
			"give it on standard input", c.Mapping.Source(), describe(l.Name))
	}
	return c, l.checkRanges(e, c, *c.Mapping, unconverted, "without")
}

var (
	decimalComma = regexp.MustCompile(`^-?\d+,\d{1,2}$`) // three digits may be thousands
	decimalPoint = regexp.MustCompile(`^-?\d+\.\d+$`)
)

func hasCell(lines *table.Lines, pattern *regexp.Regexp) bool {
	return slices.ContainsFunc(lines.Rows, func(row table.Line) bool { return slices.ContainsFunc(row.Cells, pattern.Match) })
}

// findAdded returns the variables that a mapping declares absent, as they were from the export, and that the new patients have by name.
func (e Export) findAdded(m *table.Mapping, before, now []string) (added []string) {
	for _, name := range e.Needed {
		if text, isMapped := m.Column[name]; isMapped && text == "" && spellings(name, before) == nil && slices.Contains(now, name) {
			added = words.Add(added, name)
		}
	}
	return added
}

// takeAsItIs replaces an inherited mapping by one that converts nothing. before has the headers of the export.
func (l Last) takeAsItIs(e Export, inherited Choice, unconverted table.Mapping, s signs, before []string) (Choice, error) {
	c := Choice{Mapping: &unconverted}
	c.Warning = fmt.Sprintf("%s is taken as it is, without %s of the last import, because its %s show that it is in the dictionary's terms",
		unconverted.Source(), describe(l.Name), words.And(s.ofDictionary))

	if variables := e.findUnclear(inherited.Mapping, unconverted, s.sameHeader); variables != nil {
		lacks := goneColumns(onlyFor(inherited.Mapping, e.Needed), before, linesOf(e.Rows, unconverted).Names)
		c.Unclear = &UnclearUnits{variables, l.pathOf(inherited), lacks}
	}

	converted := unconverted
	converted.Column = inherited.Mapping.Column
	return c, l.checkRanges(e, inherited, unconverted, converted, "with")
}

// findUnclear returns those of some variables whose values the mapping m would change. It returns nil if most rows fit only unconverted.
func (e Export) findUnclear(m *table.Mapping, unconverted table.Mapping, variables []string) (unclear []string) {
	if variables == nil {
		return nil
	}

	own, report := e.read(unconverted)
	converted := unconverted
	converted.Column = map[string]string{}
	for _, name := range variables {
		converted.Column[name] = respell(m.Column[name], report.ColumnsOf(name)[0])
	}
	rival, _ := e.read(converted)
	if rows, _ := countMended(rival, own, table.IsOutOfRange); 2*rows > own.Rows {
		return nil
	}

	isSame := func(x, y float64) bool { return x == y || math.IsNaN(x) && math.IsNaN(y) }
	for _, name := range variables {
		if !slices.EqualFunc(own.Columns[name], rival.Columns[name], isSame) {
			unclear = append(unclear, name)
		}
	}
	return unclear
}

// respell returns an expression that names a column in the letter case of a header.
func respell(expression, header string) string {
	return regexp.MustCompile(`(?i)`+regexp.QuoteMeta(header)).ReplaceAllLiteralString(expression, header)
}

// pathOf returns the file that has the text of an inherited mapping.
func (l Last) pathOf(inherited Choice) string {
	if inherited.IsCopy {
		return l.copyPath()
	}
	return l.Name
}

// checkRanges refuses the chosen reading if most rows fit only the other one, which is "with" or "without" the inherited mapping.
func (l Last) checkRanges(e Export, inherited Choice, chosen, other table.Mapping, preposition string) error {
	own, _ := e.read(chosen)
	rival, _ := e.read(other)
	rows, variables := countMended(own, rival, table.IsOutOfRange)
	if rows < minMisfits || 2*rows <= own.Rows {
		return nil
	}

	path := l.pathOf(inherited)
	return &AmbiguousError{path, fmt.Sprintf("the units of %s are unclear: %s of its %s fit the model's range of %s only %s %s of the last "+
		"import", chosen.Source(), words.Thousands(rows), words.Count(own.Rows, "row"), words.And(variables), preposition, describe(l.Name))}
}

// findSigns compares the new patients, as unconverted reads them, with the export that m has imported.
func (e Export) findSigns(m *table.Mapping, unconverted table.Mapping, imported *table.Lines) (s signs) {
	lines := linesOf(e.Rows, unconverted)
	read, report := e.read(unconverted)
	var own []string
	for _, name := range e.Needed {
		own = append(own, report.ColumnsOf(name)...)
	}
	isOwn := func(header string) bool { return slices.Contains(own, header) }
	isForeign := func(header string) bool { return slices.Contains(lines.Names, header) && !isOwn(header) }
	s.ofExport = slices.ContainsFunc(columnsWithCodes(m.Missing, lines), isOwn)

	for _, name := range e.Needed {
		sources := Inputs(m, name, imported.Names)
		columns := report.ColumnsOf(name)
		text, isMapped := m.Column[name]
		s.ofExport = s.ofExport || slices.ContainsFunc(sources, isForeign) || isMapped && text == "" && len(columns) == 0
		if len(columns) == 0 {
			continue
		}

		header := columns[0]
		at := slices.IndexFunc(imported.Names, func(former string) bool { return fold(former) == fold(header) })

		// An export's Weight may also have become weight by itself, so that is no sign where most values contradict it.
		isRespelled := header == name && !slices.Contains(imported.Names, name) && 2*table.CountValues(read.Columns[name], table.IsOutOfRange) < read.Rows
		if (at < 0 || isRespelled) && (sources != nil || m.Columns != nil) && !slices.Contains(sources, header) {
			s.ofDictionary = words.Add(s.ofDictionary, "names")
		}
		if v := e.Dictionary.Find(name); v != nil && (isMapped || m.Recode[name] != nil) {
			isComputed := sources != nil && sources[0] != strings.TrimSpace(text)
			s.compareTexts(v, m.Recode[name], isComputed, textsOf(lines, slices.Index(lines.Names, header)), textsOf(imported, at))

			isHeader := func(source string) bool { return strings.EqualFold(source, header) }
			if isComputed && v.Levels == nil && slices.ContainsFunc(sources, isHeader) {
				s.sameHeader = words.Add(s.sameHeader, name)
			}
		}
	}

	if e.hasOtherMark(unconverted, m.Decimal) {
		s.ofDictionary = append(s.ofDictionary, "decimal marks")
	}
	return s
}

// compareTexts looks for the codes that a mapping replaces, and for the levels that it makes and that the export itself never had.
func (s *signs) compareTexts(v *table.Variable, recoding map[string]any, isComputed bool, now, before map[string]bool) {
	isMade := map[string]bool{}
	for from, to := range recoding {
		isMade[fmt.Sprint(to)] = true
		isLevel := slices.Contains(v.Levels, from) || slices.Contains(v.Codes, from)
		s.ofExport = s.ofExport || now[from] && !isLevel && from != to
	}

	spells := func(texts map[string]bool, level string) bool { // in any letter case, as for the reader
		for text := range texts {
			if strings.EqualFold(text, level) && recoding[text] == nil {
				return true
			}
		}
		return false
	}
	for _, level := range slices.Concat(v.Levels, v.Codes) {
		if spells(now, level) && !spells(before, level) && (isMade[level] || isComputed) {
			s.ofDictionary = words.Add(s.ofDictionary, "levels")
		}
	}
}

// textsOf returns the distinct cells of a column, or none for the column −1.
func textsOf(lines *table.Lines, column int) map[string]bool {
	if column < 0 {
		return nil
	}

	texts := map[string]bool{}
	for _, row := range lines.Rows {
		texts[string(bytes.TrimSpace(row.Cells[column]))] = true
	}
	return texts
}

// hasOtherMark reports whether some numbers need the opposite of a decimal mark, and none needs that mark itself.
func (e Export) hasOtherMark(m table.Mapping, mark string) bool {
	if mark == "" {
		return false
	}

	m.Options.Clip = true // so that ranges have no say
	m.Decimal = mark
	stated, _ := e.read(m)
	m.Decimal = strings.Trim(".,", mark)
	opposite, _ := e.read(m)

	gained, _ := countMended(stated, opposite, table.IsInvalid)
	lost, _ := countMended(opposite, stated, table.IsInvalid)
	return gained > 0 && lost == 0
}

// read reads the new patients by a mapping. An unreadable file has no rows here, and predict reports why.
func (e Export) read(m table.Mapping) (*table.Table, *table.Report) {
	m.Lenient = true
	t, report, _, err := table.ReadWithLayout(e.Rows, &m, e.Dictionary)
	if err != nil {
		return table.Empty(e.Dictionary), &table.Report{}
	}
	return t, report
}

// countMended counts the rows with a value that is faulty in one reading of a file and valid in another, and names its variables.
func countMended(t, other *table.Table, isFaulty func(float64) bool) (rows int, variables []string) {
	isMended := map[int]bool{}
	for _, v := range t.Dictionary.Variables {
		values, others := t.Columns[v.Name], other.Columns[v.Name]
		for row := range min(t.Rows, other.Rows) {
			if isFaulty(values[row]) && !math.IsNaN(others[row]) {
				isMended[row] = true
				variables = words.Add(variables, v.Name)
			}
		}
	}
	return len(isMended), variables
}
