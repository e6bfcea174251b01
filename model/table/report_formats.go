package table

import (
	"bytes"
	"encoding/csv"
	"strings"
	"time"
)

// Formats returns the values of decimal and dates in table.toml with which any subset of the rows is read as the whole table was. Each
// is empty if no cell is ambiguous, or if the columns differ, so that no single value fits them all.
func (r *Report) Formats() (decimal, dates string) { return r.decimal, r.dates }

// Unambiguous rewrites some rows of the table, as [Layout.Extend] has written them below the columns' names. Each number or date that could
// be read in two ways then has only the value that it had in the whole table. That helps where no [Report.Formats] fit all columns.
func (r *Report) Unambiguous(text []byte) ([]byte, error) {
	reader := csv.NewReader(bytes.NewReader(bytes.TrimPrefix(text, []byte("\ufeff"))))
	reader.Comma = rune(r.separator)
	records, err := reader.ReadAll()
	if err != nil {
		return nil, err
	}
	for _, cells := range records[1:] {
		for at, format := range r.columnFormats {
			cells[at] = format.unambiguous(cells[at])
		}
	}

	var out bytes.Buffer
	writer := csv.NewWriter(&out)
	writer.Comma = reader.Comma
	err = writer.WriteAll(records)
	return out.Bytes(), err
}

// columnFormat says how a column of numbers or dates was read.
type columnFormat struct {
	kind        kind
	mark, order byte
	unit        string
}

func (f columnFormat) unambiguous(cell string) string {
	if f.kind == dates {
		d, isDate := splitDate(trim([]byte(cell)))
		if days, exists := d.days(f.order); isDate && exists && d.begin == 0 && !d.short {
			return strings.TrimSpace(time.Unix(int64(days)*24*60*60, 0).UTC().Format(time.DateOnly) + " " + d.clockText)
		}
		return cell
	}

	number := string(trim([]byte(strings.TrimSuffix(strings.TrimSpace(cell), f.unit))))
	_, fitsPoint := parseNumber([]byte(number), '.')
	_, fitsComma := parseNumber([]byte(number), ',')
	switch at := strings.IndexAny(number, ".,"); {
	case at < 0 || !fitsPoint || !fitsComma:
		return cell
	case number[at] == f.mark: // a group of thousands never has four digits
		return number[:at+4] + "0" + number[at+4:]
	default:
		return number[:at] + number[at+1:]
	}
}

// recordFormats keeps what [Report.Formats] and [Report.Unambiguous] need.
func (o *loader) recordFormats() {
	var all cellFormats
	marks := map[string]bool{}
	orders := map[byte]bool{}
	o.report.separator = o.sheet.separator
	o.report.columnFormats = map[int]columnFormat{}
	for _, in := range o.inputs {
		if in.kind == numbers || in.kind == dates {
			o.report.columnFormats[in.at] = columnFormat{kind: in.kind, mark: in.mark, order: in.order, unit: in.unit}
		}

		l := o.formats[in.at]
		all.addEvidence(l)
		if in.kind == numbers && l.comma+l.point+l.ambiguous > 0 {
			marks[string(in.mark)] = true
		}
		if l.storedFractions > 0 { // a workbook's numbers become texts with a point
			marks["."] = true
		}
		if in.kind == dates && l.day+l.month+l.ambiguousDates > 0 {
			orders[in.order] = true
		}
	}

	// Only a sample of a long column is examined, so its later cells may be ambiguous too.
	isSampled := len(o.lines) > formatSampleSize
	if len(marks) == 1 && (all.ambiguous > 0 || isSampled) {
		o.report.decimal = sortedKeys(marks)[0]
	}
	if len(orders) == 1 && all.dateOrder() != 0 && (all.ambiguousDates > 0 || isSampled) {
		o.report.dates = dateFormats[sortedKeys(orders)[0]]
	}
}

// dateFormats spells the orders of dates that can be confused.
var dateFormats = map[byte]string{dayFirst: "dd/mm/yyyy", monthFirst: "mm/dd/yyyy"}
