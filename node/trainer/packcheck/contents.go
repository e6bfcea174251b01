package packcheck

import "consilium/model/table"

// rowContents has a table's rows without their running numbers. An invented sample has those too, so they are no evidence.
type rowContents struct {
	hashes []uint64       // by row
	counts map[uint64]int // by hash
}

func newRowContents(lines *table.Lines, ignored map[string]bool) rowContents {
	isRunning := map[int]bool{}
	if len(lines.Rows) > 0 {
		for column := range lines.Rows[0].Cells {
			isRunning[column] = countsRows(lines.Rows, column)
		}
	}

	c := rowContents{counts: map[uint64]int{}}
	for _, row := range lines.Rows {
		content := newSequence()
		for column, cell := range row.Cells {
			if !isRunning[column] {
				content.add(cell, ignored)
			}
		}

		hash := content.hash(0, content.len())
		c.hashes = append(c.hashes, hash)
		c.counts[hash]++
	}
	return c
}

// countsRows reports whether the digits of a column count upwards from a round number, as 0, 1001 and P001 do. Numbers may repeat, and a
// filter may have removed some.
func countsRows(rows []table.Line, column int) bool {
	var first, last int
	for i, row := range rows {
		if column >= len(row.Cells) {
			return false
		}
		number := digitsOf(row.Cells[column])
		if number < last {
			return false
		}
		if i == 0 {
			first = number
		}
		last = number
	}

	span := last - first + 1
	return first%100 < 10 && span > len(rows)/4 && span <= 2*len(rows)
}

func digitsOf(cell []byte) (number int) {
	for _, c := range cell {
		if isDigit(c) {
			number = 10*number + int(c-'0')
		}
	}
	return number
}
