package reads

import (
	"bytes"
	"cmp"
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"maps"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/table"
)

// minSharing is the number of patients who must share a cell's text before it is packed, as for the levels of a drafted dictionary.
const minSharing = 5

// Comparison lists, by their quoted headers, the columns in which a node's file is not the author's.
type Comparison struct {
	Serial, Empty []string
	Differing     []string // each with the number of such rows
}

// authorsFile is a table both as text and as a dictionary's variables.
type authorsFile struct {
	*table.Table
	report  *table.Report
	lines   *table.Lines
	header  []string   // nil if it has none
	records [][]string // by row of Table
}

// Describe returns the spec with which a node writes its rows at a path as the author's file has them. It compares the two on that file.
func Describe(ctx context.Context, at string, m table.Mapping, d *table.Dictionary) (*Spec, Comparison, error) {
	var found Comparison
	others := strings.Fields(".xlsx .xlsm .xls .zip .bz2 .xz .parquet .feather .json .pkl .pickle .npy .npz .pt .h5 .rds")
	if slices.Contains(others, strings.ToLower(path.Ext(at))) {
		return nil, found, fmt.Errorf("a node writes its table only as delimited text, and not as %s: let the program read a CSV file, or "+
			"give each hospital a folder with such a file", at)
	}
	f, err := readAuthorsFile(ctx, m, d)
	if err != nil {
		return nil, found, fmt.Errorf("take the layout of %s from %s: %w", at, m.Source(), err)
	}

	s := &Spec{Path: at, Delimiter: string(f.lines.Separator), NoHeader: f.header == nil}
	for i := range max(len(f.lines.Names), len(f.header)) {
		s.Columns = append(s.Columns, f.describeColumn(i, &found))
	}
	if !slices.ContainsFunc(s.Columns, func(c Column) bool { return c.Variable != "" }) {
		return nil, found, fmt.Errorf("%s has none of the dictionary's variables: name the table that the program opens with --reads", m.Source())
	}
	return s, found, s.Check()
}

func readAuthorsFile(ctx context.Context, m table.Mapping, d *table.Dictionary) (*authorsFile, error) {
	data, err := m.Load(ctx)
	if err != nil {
		return nil, err
	}

	f := &authorsFile{}
	m.Lenient = true
	if f.Table, f.report, _, err = table.ReadWithLayout(data, &m, d); err != nil {
		return nil, err
	}
	if f.lines, err = table.ReadLines(data, &m); err != nil {
		return nil, err
	}
	if len(f.lines.Rows) != f.Rows {
		return nil, errors.New("several of its lines make one row: save the table with one line for each row")
	}

	// The reader trims names and cells, but a script sees them as they stand.
	head := f.split(bytes.TrimPrefix(f.lines.Head, []byte("\ufeff")))
	if len(head) > 1 {
		return nil, errors.New("it has further lines above its rows, which a node does not write: remove them, and let the program skip none")
	}
	if len(head) == 1 {
		f.header = head[0]
	}
	for _, line := range f.lines.Rows {
		f.records = append(f.records, slices.Concat(f.split(line.Text)...))
	}
	return f, nil
}

func (f *authorsFile) split(text []byte) [][]string {
	r := csv.NewReader(bytes.NewReader(text))
	r.Comma = rune(f.lines.Separator)
	r.TrimLeadingSpace = r.Comma == ' '
	r.LazyQuotes = true
	r.FieldsPerRecord = -1
	records, _ := r.ReadAll() // these settings accept any text
	return records
}

func cellAt(record []string, i int) string {
	if i < len(record) {
		return record[i]
	}
	return ""
}

// describeColumn describes the i-th column, and adds it to the comparison unless a node reproduces it.
func (f *authorsFile) describeColumn(i int, found *Comparison) Column {
	c := Column{Header: cellAt(f.header, i)}
	name := cellAt(f.lines.Names, i)
	label := strconv.Quote(name)
	if name == "" {
		label = fmt.Sprint("column ", i+1)
	}
	cells := make([]string, f.Rows)
	for row, record := range f.records {
		cells[row] = cellAt(record, i)
	}

	switch v := f.variableOf(name); {
	case v != nil:
		c.Variable = v.Name
		if differing := f.spell(&c, v, cells); v.Identifier {
			found.Serial = append(found.Serial, label)
		} else if differing > 0 {
			found.Differing = append(found.Differing, fmt.Sprintf("%s (%s)", label, words.Count(differing, "row")))
		}
	case name != "" && name == f.report.Account.Column:
		c.Serial = byPatient
		found.Serial = append(found.Serial, label)
	case cmp.Or(cells...) == "":
	case i == 0 && (name == "" || name == "Unnamed: 0"):
		c.Serial = byRow
		found.Serial = append(found.Serial, label)
	default:
		found.Empty = append(found.Empty, label)
	}
	return c
}

// variableOf returns the variable that is read from a column alone, or nil.
func (f *authorsFile) variableOf(column string) *table.Variable {
	for i, v := range f.Dictionary.Variables {
		if column != "" && slices.Equal(f.report.ColumnsOf(v.Name), []string{column}) {
			return &f.Dictionary.Variables[i]
		}
	}
	return nil
}

// spell finds how the file writes a variable's values, and returns the number of cells that a node would still write differently.
func (f *authorsFile) spell(c *Column, v *table.Variable, cells []string) (differing int) {
	// The variable is asked for twice, since a reader of CSV skips a line that has only an empty cell.
	given, _ := csv.NewReader(bytes.NewReader(f.CSV([]string{v.Name, v.Name}))).ReadAll()
	values := f.Columns[v.Name]
	countDiffering := func(c Column) (n int) {
		for row, cell := range cells {
			if !c.isSame(c.format(given[1+row][0]), cell) {
				n++
			}
		}
		return n
	}

	isGap := func(row int) bool { return math.IsNaN(values[row]) && !table.IsInvalid(values[row]) }
	public := slices.Concat(v.Missing, f.Dictionary.Missing, table.FixedMissing)
	c.Missing = f.commonest(cells, isGap, cmp.Or(v.Missing...), public...)

	switch {
	case v.File != nil || v.Identifier:
	case v.Levels != nil:
		c.Levels = map[string]string{}
		for i, level := range v.Levels {
			usual := cmp.Or(cellAt(v.Codes, i), level)
			if text := f.commonest(cells, func(row int) bool { return values[row] == float64(i) }, usual, usual, level); text != level {
				c.Levels[level] = text
			}
		}
	case v.Date:
		c.Date = slices.MinFunc(dateLayouts, func(a, b string) int { return countDiffering(Column{Date: a}) - countDiffering(Column{Date: b}) })
	default:
		c.spellNumbers(cells, values)
	}
	return countDiffering(*c)
}

var dateLayouts = []string{"2006-01-02", "02.01.2006", "02/01/2006", "01/02/2006", "2.1.2006", "2/1/2006", "1/2/2006", "2006/01/02",
	"02-01-2006", "20060102", "2006-01-02 15:04:05"}

func (c *Column) spellNumbers(cells []string, values []float64) {
	hasMark := false
	for row, cell := range cells {
		if math.IsNaN(values[row]) {
			continue
		}
		if x, err := parseNumber(cell, ","); err == nil && strings.Contains(cell, ",") && math.Abs(x-values[row]) < 1 {
			c.Decimal = ","
		}
		hasMark = hasMark || strings.Contains(cell, cmp.Or(c.Decimal, "."))
	}

	if hasMark {
		c.Whole = cmp.Or(c.Decimal, ".") + "0"
	}
}

// commonest returns the most frequent text in some rows. The pack goes to all members, so it returns the fallback for a text that is
// neither public nor shared by enough patients.
func (f *authorsFile) commonest(cells []string, in func(row int) bool, fallback string, public ...string) string {
	counts := map[string]int{}
	for row, cell := range cells {
		if in(row) {
			counts[cell]++
		}
	}
	if len(counts) == 0 {
		return fallback
	}

	text := slices.MaxFunc(slices.Sorted(maps.Keys(counts)), func(a, b string) int { return counts[a] - counts[b] })
	isPublic := slices.ContainsFunc(public, func(known string) bool { return strings.EqualFold(known, strings.TrimSpace(text)) })
	if isPublic || f.CountPatients(func(row int) bool { return cells[row] == text }) >= minSharing {
		return text
	}
	return fallback
}

// isSame reports whether a script reads two cells of the column as the same value.
func (c Column) isSame(a, b string) bool {
	x, errA := parseNumber(a, c.Decimal)
	y, errB := parseNumber(b, c.Decimal)
	return a == b || errA == nil && errB == nil && math.Abs(x-y) <= 1e-12*math.Abs(y)
}

func parseNumber(cell, mark string) (float64, error) {
	return strconv.ParseFloat(strings.Replace(strings.TrimSpace(cell), cmp.Or(mark, "."), ".", 1), 64)
}

// Withheld returns the quoted headers of the columns that are no variables. It returns nil for a table that cannot be read.
func Withheld(ctx context.Context, m table.Mapping, d *table.Dictionary) (headers []string) {
	_, report, err := table.Open(ctx, &m, d)
	if err != nil {
		return nil
	}

	id := report.Account.Column
	if id != "" && !slices.ContainsFunc(d.Variables, func(v table.Variable) bool { return slices.Contains(report.ColumnsOf(v.Name), id) }) {
		headers = []string{strconv.Quote(id)}
	}
	for _, header := range report.Unused {
		headers = words.Add(headers, strconv.Quote(header))
	}
	return headers
}
