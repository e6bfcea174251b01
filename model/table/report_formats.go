package table

// Formats returns the values of decimal and dates in table.toml with which any subset of the rows is read as the whole table was. Each
// is empty if no cell is ambiguous, or if the columns differ, so that no single value fits them all.
func (r *Report) Formats() (decimal, dates string) { return r.decimal, r.dates }

// recordFormats keeps the result of [Report.Formats].
func (o *loader) recordFormats() {
	var all cellFormats
	marks := map[string]bool{}
	orders := map[byte]bool{}
	for _, in := range o.inputs {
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
