package availability

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"consilium/internal/base/strict"
	"consilium/internal/base/words"
	"consilium/model/table"
)

// Trace holds the recorded absences of one hospital.
type Trace struct {
	absences []Interval // sorted and disjoint; counted from first if the trace is dated, and otherwise from the start of a study
	dated    bool

	first, last time.Time // the period that the whole file covers, if it is dated

	// These describe the whole file, for [Model.Cautions].
	file       string
	length     time.Duration // up to the end of its last absence
	longestGap time.Duration // between two absences
	remarks    []string      // on rows that could be read in another way
}

const (
	day          = 24 * time.Hour
	minuteLayout = "2006-01-02 15:04"
)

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
	for _, t := range traces {
		t.file = filepath.Base(file)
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
		return nil, fmt.Errorf("a trace needs the columns hospital, from and to, but this file has %s: name them in its first line", strings.Join(lines.Names, ", "))
	}

	all, err := readIntervals(lines, from, to)
	if err != nil {
		return nil, err
	}

	all.survey(lines)

	traces := make([]*Trace, len(hospitals))
	for i := range traces {
		traces[i] = new(*all)
		traces[i].absences = nil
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
			return nil, fmt.Errorf("line %d: hospital %q is not one of %s%s", row.Number, name, strings.Join(hospitals, ", "),
				strict.DidYouMean(name, hospitals))
		}
		traces[at].absences = append(traces[at].absences, absence)
	}

	for _, t := range traces {
		t.absences = Union(t.absences)
	}
	return traces, nil
}

// survey measures a trace that has an interval for each row of its file.
func (t *Trace) survey(lines *table.Lines) {
	for _, absence := range Union(t.absences) {
		t.longestGap = max(t.longestGap, absence.From-t.length)
		t.length = absence.To
	}

	if i := slices.IndexFunc(t.absences, func(a Interval) bool { return a.From == a.To }); i >= 0 {
		t.remarks = append(t.remarks, fmt.Sprintf("Rows of the trace that end when they begin, such as line %d, were ignored", lines.Rows[i].Number))
	}
}

// Replacing returns a hospital's own trace, with a remark if it takes the place of absences in the common one, which may be nil.
func (t *Trace) Replacing(common *Trace, hospital string) *Trace {
	own := *t
	if common != nil && len(common.absences) > 0 && !(common.first.Equal(t.first) && slices.Equal(common.absences, t.absences)) {
		own.remarks = append(slices.Clone(t.remarks), fmt.Sprintf("The rows for %s in %s were ignored, because that hospital has its own "+
			"trace. Move them to %s", hospital, common.file, t.file))
	}
	return &own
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
	if seconds, err := strconv.ParseFloat(text, 64); err == nil && strings.ContainsAny(text, "eE") { // R writes 100000 as 1e+05
		text = strconv.FormatFloat(seconds, 'f', -1, 64)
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

	remarks := append(includeLastDays(lines, from, to, times), remarkOnZones(lines, from, to)...)
	all := slices.Concat(times...)
	t := &Trace{
		dated:   true,
		remarks: remarks,
		first:   slices.MinFunc(all, time.Time.Compare),
		last:    slices.MaxFunc(all, time.Time.Compare).Add(time.Second),
	}
	for i, ends := range times {
		if ends[1].Sub(t.first) > maxDuration {
			return nil, fmt.Errorf("line %d: the absence ends more than ten years after the first begins: shorten the trace", lines.Rows[i].Number)
		}
		t.absences = append(t.absences, Interval{ends[0].Sub(t.first), ends[1].Sub(t.first)})
	}
	return t, nil
}

// includeLastDays extends each row of whole days to the end of its last day, as a calendar means it. It returns remarks on the rows
// that could be read in another way.
func includeLastDays(lines *table.Lines, from, to int, times [][]time.Time) (remarks []string) {
	isMidnight := func(t time.Time) bool { return t.Equal(t.Truncate(day)) }
	// A spreadsheet may have added 00:00 to every date. In a log with other times, it is the minute of a short outage.
	isCalendar := !slices.ContainsFunc(slices.Concat(times...), func(t time.Time) bool { return !isMidnight(t) })

	for i, ends := range times {
		cells := lines.Rows[i].Cells
		endsWithDate := isMidnight(ends[1]) && !bytes.ContainsRune(cells[to], ':')
		hasOnlyDates := endsWithDate && isMidnight(ends[0]) && !bytes.ContainsRune(cells[from], ':')

		switch {
		case ends[0].Equal(ends[1]) && (hasOnlyDates || isCalendar):
			ends[1] = ends[1].Add(day)
		case !ends[1].After(ends[0]):
		case hasOnlyDates:
			ends[1] = ends[1].Add(day)
			remarks = words.Add(remarks, "In rows of the trace that have dates without times, the last day counts as absent, too. Add "+
				"00:00 to end an absence when that day begins")
		case endsWithDate || isCalendar:
			remarks = words.Add(remarks, "Some absences of the trace were taken to end at 00:00, so their last day counts as online. To "+
				"include that day, write 23:59")
		}
	}
	return remarks
}

var zonedTime = regexp.MustCompile(`(?i)(:\d\d|T\d{4,6})([.,]\d+)? ?([AP]M)? ?(Z|UTC|[-+]\d\d)`)

const zonesRemark = `The trace has time zones, so weekly patterns and all times without a zone were taken as UTC. The key start may have ` +
	`a zone, as in "2027-01-31 18:00+01:00"`

// remarkOnZones returns a remark if some time has a zone, since the user may then write other times in local time.
func remarkOnZones(lines *table.Lines, from, to int) []string {
	if !slices.ContainsFunc(lines.Rows, func(row table.Line) bool { return zonedTime.Match(row.Cells[from]) || zonedTime.Match(row.Cells[to]) }) {
		return nil
	}
	return []string{zonesRemark}
}

// shift returns the time from the start of a study to the beginning of a dated trace.
func (t *Trace) shift(start time.Time) time.Duration {
	return min(max(t.first.Sub(start), -horizon), horizon).Round(time.Millisecond)
}

// intervals returns the absences in a study that begins at start.
func (t *Trace) intervals(start time.Time) []Interval {
	if t == nil {
		return nil
	}
	if !t.dated {
		return t.absences
	}

	shift := t.shift(start)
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
