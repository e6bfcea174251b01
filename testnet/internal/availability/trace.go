package availability

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"consilium/internal/base/strict"
	"consilium/model/table"
)

// Trace holds the recorded absences of one hospital.
type Trace struct {
	absences []Interval // sorted and disjoint; counted from first if the trace is dated, and otherwise from the start of a study
	dated    bool

	first, last time.Time // the period that the whole file covers, if it is dated
}

// ReadTraces reads a table of absences, and returns the trace of each of the hospitals. The columns from and to hold dates with
// times, or else seconds or durations since the start of the study. The column hospital says whose absence a row is. A file that has
// an owner needs no such column.
func ReadTraces(file string, hospitals []string, owner string) ([]*Trace, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer f.Close()

	data, err := table.LoadFrom(f)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	traces, err := parseTraces(data, hospitals, owner)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return traces, nil
}

func parseTraces(data []byte, hospitals []string, owner string) ([]*Trace, error) {
	lines, err := table.ReadLines(data, &table.Mapping{})
	if err != nil {
		return nil, err
	}
	from := findColumn(lines, "from", "start", "begin")
	to := findColumn(lines, "to", "end", "until")
	named := findColumn(lines, "hospital", "name", "site")
	if from < 0 || to < 0 || named < 0 && owner == "" {
		return nil, fmt.Errorf("a trace needs the columns hospital, from and to, and this has %s: name them in its first line", strings.Join(lines.Names, ", "))
	}

	all, err := readIntervals(lines, from, to)
	if err != nil {
		return nil, err
	}

	traces := make([]*Trace, len(hospitals))
	for i := range traces {
		traces[i] = &Trace{dated: all.dated, first: all.first, last: all.last}
	}
	for i, row := range lines.Rows {
		absence := all.absences[i]
		if absence.To < absence.From {
			return nil, fmt.Errorf("line %d: the absence ends before it begins: correct from or to", row.Number)
		}

		name := owner
		if named >= 0 {
			name = string(bytes.TrimSpace(row.Cells[named]))
		}
		at := slices.IndexFunc(hospitals, func(known string) bool { return strings.EqualFold(known, name) })
		if at < 0 {
			return nil, fmt.Errorf("line %d: hospital %q is none of %s%s", row.Number, name, strings.Join(hospitals, ", "),
				strict.DidYouMean(name, hospitals))
		}
		traces[at].absences = append(traces[at].absences, absence)
	}

	for _, t := range traces {
		t.absences = Union(t.absences)
	}
	return traces, nil
}

// findColumn returns the index of the first column with one of the names, in any case, or −1.
func findColumn(lines *table.Lines, names ...string) int {
	return slices.IndexFunc(lines.Names, func(name string) bool { return slices.Contains(names, strings.ToLower(strings.TrimSpace(name))) })
}

// readIntervals returns a trace with an interval for each row, in the order of the file. The first row decides whether it is dated.
func readIntervals(lines *table.Lines, from, to int) (*Trace, error) {
	t := &Trace{}
	if len(lines.Rows) == 0 {
		return t, nil
	}
	if _, err := parseOffset(lines.Rows[0].Cells[from]); err != nil || isCompactDate(lines.Rows[0].Cells[from]) {
		return readDatedIntervals(lines, from, to)
	}
	if !slices.ContainsFunc(lines.Rows, func(row table.Line) bool { return !isSerialDate(row.Cells[from]) || !isSerialDate(row.Cells[to]) }) {
		return nil, fmt.Errorf("line %d: %s may be seconds, or a spreadsheet's number for a date: add the unit s, or format the cells as dates",
			lines.Rows[0].Number, lines.Rows[0].Cells[from])
	}

	for _, row := range lines.Rows {
		var ends [2]time.Duration
		for i, column := range []int{from, to} {
			var err error
			if ends[i], err = parseOffset(row.Cells[column]); err != nil {
				return nil, fmt.Errorf("line %d, column %s: %w", row.Number, lines.Names[column], err)
			}
		}
		t.absences = append(t.absences, Interval{ends[0], ends[1]})
	}
	return t, nil
}

// isCompactDate reports whether a number is rather a date such as 20270131 than 234 days in seconds.
func isCompactDate(cell []byte) bool {
	_, err := time.Parse("20060102", string(bytes.TrimSpace(cell)))
	return err == nil
}

// isSerialDate reports whether a cell is a number that a spreadsheet would show as a date from 2000 to 2050.
func isSerialDate(cell []byte) bool {
	days, err := strconv.ParseFloat(strings.Replace(strings.TrimSpace(string(cell)), ",", ".", 1), 64)
	return err == nil && days >= 36526 && days <= 54789
}

// parseOffset reads a time since the start of the study, as a duration or a number of seconds.
func parseOffset(cell []byte) (time.Duration, error) {
	text := strings.TrimSpace(string(cell))
	whole, fraction, hasComma := strings.Cut(text, ",")
	if hasComma && len(fraction) != 3 { // 1,800 may be a thousand times 1.8, and is refused
		text = whole + "." + fraction
	}

	if d, err := ParseDuration(text + "s"); err == nil && strings.Trim(text, "0123456789.") == "" {
		return d, nil
	}
	return ParseDuration(text)
}

func readDatedIntervals(lines *table.Lines, from, to int) (*Trace, error) {
	times, err := lines.Times(from, to)
	if err != nil {
		return nil, err
	}

	all := slices.Concat(times...)
	t := &Trace{
		dated: true,
		first: slices.MinFunc(all, time.Time.Compare),
		last:  slices.MaxFunc(all, time.Time.Compare).Add(time.Second),
	}
	for i, ends := range times {
		if ends[1].Sub(t.first) > maxDuration {
			return nil, fmt.Errorf("line %d: the absence ends more than ten years after the first begins: shorten the trace", lines.Rows[i].Number)
		}
		t.absences = append(t.absences, Interval{ends[0].Sub(t.first), ends[1].Sub(t.first)})
	}
	return t, nil
}

// intervals returns the absences in a study that begins at start.
func (t *Trace) intervals(start time.Time) []Interval {
	if t == nil {
		return nil
	}
	if !t.dated {
		return t.absences
	}

	shift := min(max(t.first.Sub(start), -horizon), horizon).Round(time.Millisecond)
	shifted := make([]Interval, len(t.absences))
	for i, absence := range t.absences {
		shifted[i] = Interval{absence.From + shift, absence.To + shift}
	}
	return shifted
}

// Union returns the sorted, disjoint intervals that cover the same time as the given ones, in whole milliseconds.
func Union(intervals []Interval) (union []Interval) {
	for _, next := range slices.SortedFunc(slices.Values(intervals), func(a, b Interval) int { return cmp.Compare(a.From, b.From) }) {
		next = Interval{next.From.Round(time.Millisecond), next.To.Round(time.Millisecond)}
		switch last := len(union) - 1; {
		case next.To <= next.From:
		case last >= 0 && next.From <= union[last].To:
			union[last].To = max(union[last].To, next.To)
		default:
			union = append(union, next)
		}
	}
	return union
}
