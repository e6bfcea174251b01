package table

import (
	"bytes"
	"slices"
)

// look collects what a first reading shows about the cells of a column. Without it, 1,234 could be a thousand or one, and
// 05/07/2026 could be in May or in July.
type look struct {
	numbers, dates, texts int
	comma, point, either  int // numbers whose decimal mark is a comma, is a point, or may be either
	day, month, unsure    int // dates that begin with the day, with the month, or may begin with either
	sure                  int // dates with only one possible order
	compact               int // numbers such as 20260531 that are dates
	short                 int // dates whose years have two digits
	codes                 int // 0042 and 2E1: texts rather than numbers
	absent                int // words for a missing value, which say nothing about the column
	storedFractions       int // numbers with decimals that a workbook stores, which say nothing about the mark in texts

	eitherMark    byte      // of those with either mark
	eitherSome    []float64 // the first of them, as decimals
	belowThousand int       // whole numbers below 1000, as they occur beside 1.200 and 12.300
}

// enough is the number of cells that show how all are written. A later cell that is written differently does not fit.
const enough = 10_000

func (l *look) add(cell []byte) {
	if cell = trim(cell); len(cell) == 0 {
		return
	}
	marks, at := 0, 0
	for i, c := range cell {
		if c < '0' || c > '9' {
			if marks++; marks > 1 {
				break
			}
			at = i
		}
	}
	switch {
	case marks == 0:
		l.whole(cell)
	case l.isSettled():
	case isMissingWord(cell):
		l.absent++
	case marks == 1 && (cell[at] == '.' || cell[at] == ',') && (len(cell)-at != 4 || at > 3 || cell[0] == '0'):
		if l.numbers++; cell[at] == '.' {
			l.point++
		} else {
			l.comma++
		}
	default:
		l.other(cell)
	}
}

// isSettled reports whether enough cells have shown how the column is written.
func (l *look) isSettled() bool { return max(l.comma+l.point, l.sure, l.texts) >= enough }

// addCells adds cells of a column with their lines, until it is settled.
func (l *look) addCells(s *sheet, column int, lines []int, cells [][]byte) {
	if l.isSettled() {
		return
	}
	for i, cell := range cells {
		l.addCell(cell, s.isStored(lines[i], column))
	}
}

// addCell adds a cell, which a workbook may store as a number.
func (l *look) addCell(cell []byte, stored bool) {
	if stored && bytes.IndexByte(cell, '.') >= 0 {
		if _, ok := number(cell, '.'); ok {
			l.numbers, l.storedFractions = l.numbers+1, l.storedFractions+1
			return
		}
	}
	l.add(cell)
}

// fractions counts the numbers that certainly have decimals.
func (l *look) fractions() int { return l.comma + l.point + l.storedFractions }

func (l *look) whole(cell []byte) {
	l.numbers++
	switch n := len(cell); {
	case n < 4:
		l.belowThousand++
	case n >= 8 && (cell[0] == '1' || cell[0] == '2') && l.compact < enough:
		year, month, day := digits(cell[:4]), digits(cell[4:6]), digits(cell[6:8])
		if _, ok := dayNumber(year, month, day); ok && (n == 8 || n == 12 || n == 14) && year > 1850 && year < 2150 {
			l.compact++
		}
	}
	if len(cell) > 1 && cell[0] == '0' {
		l.codes++
	}
}

func (l *look) other(cell []byte) {
	_, point := number(cell, '.')
	_, comma := number(cell, ',')
	switch {
	case point && comma:
		l.numbers++
		if at := bytes.IndexAny(cell, ",."); at >= 0 {
			l.either++
			if len(l.eitherSome) < 1000 {
				x, _ := number(cell, cell[at])
				l.eitherMark, l.eitherSome = cell[at], append(l.eitherSome, x)
			}
		} else if at := bytes.IndexAny(cell, "eE"); at > 0 && allDigits(string(cell[:at])+string(cell[at+1:])) {
			l.codes++
		}
	case point:
		l.numbers++
		l.point++
	case comma:
		l.numbers++
		l.comma++
	default:
		l.date(cell)
	}
}

func (l *look) date(cell []byte) {
	d, ok := parts(cell)
	if !ok {
		l.texts++
		l.unit(cell)
		return
	}
	l.dates++
	if d.short {
		l.short++
	}
	switch {
	case d.begin != 0:
		l.sure++
	case d.part[0] > 12:
		l.day, l.sure = l.day+1, l.sure+1
	case d.part[1] > 12:
		l.month, l.sure = l.month+1, l.sure+1
	default:
		l.unsure++
	}
}

// unit notes the decimal mark of a number with its unit, as in 72.5 kg.
func (l *look) unit(cell []byte) {
	last := bytes.LastIndexAny(cell, "0123456789")
	_, point := number(cell[:last+1], '.')
	_, comma := number(cell[:last+1], ',')
	switch {
	case point && !comma:
		l.point++
	case comma && !point:
		l.comma++
	}
}

// mark returns the decimal mark of the column, or 0 if no cell shows it.
func (l *look) mark() byte {
	switch {
	case l.comma > l.point:
		return ','
	case l.point > 0:
		return '.'
	}
	return 0
}

// fits counts the numbers in a range: decimal if the mark is the decimal one, thousands if it separates groups.
func (l *look) fits(least, most float64) (decimal, thousands int) {
	for _, x := range l.eitherSome {
		if x >= least && x <= most {
			decimal++
		}
		if x *= 1000; x >= least && x <= most {
			thousands++
		}
	}
	return decimal, thousands
}

// markFor returns the decimal mark that puts nearly all numbers into a range, where the expected mark puts most outside.
func (l *look) markFor(least, most float64, expected byte) byte {
	if l.either == 0 {
		return expected
	}
	decimal, thousands := l.fits(least, most)
	all, other := len(l.eitherSome), byte('.'+','-l.eitherMark)
	switch {
	case expected != l.eitherMark && 2*thousands < all && 10*decimal >= 9*all:
		return l.eitherMark
	case expected == l.eitherMark && 2*decimal < all && 10*thousands >= 9*all:
		return other
	}
	return expected
}

// closeTogether reports whether numbers have three decimals, such as 7.380 and 7.412, and are not thousands. Thousands differ
// more, and some numbers among them are below 1000.
func (l *look) closeTogether() bool {
	if len(l.eitherSome) == 0 || l.belowThousand > 0 {
		return false
	}
	least, most := l.eitherSome[0], l.eitherSome[0]
	for _, x := range l.eitherSome {
		least, most = min(least, x), max(most, x)
	}
	return least > 0 && most < 1.5*least
}

// order returns the order of dates, or 0 if no cell shows it.
func (l *look) order() byte {
	switch {
	case l.day > l.month:
		return dayFirst
	case l.month > 0:
		return monthFirst
	}
	return 0
}

// sum adds what the columns of one file show together.
func (l *look) sum(other *look) {
	l.comma, l.point, l.either = l.comma+other.comma, l.point+other.point, l.either+other.either
	l.day, l.month, l.unsure = l.day+other.day, l.month+other.month, l.unsure+other.unsure
}

// merge adds what another hospital's column shows.
func (l *look) merge(other *look) {
	l.sum(other)
	l.numbers, l.dates, l.texts = l.numbers+other.numbers, l.dates+other.dates, l.texts+other.texts
	l.sure, l.compact, l.short, l.codes = l.sure+other.sure, l.compact+other.compact, l.short+other.short, l.codes+other.codes
	l.absent, l.storedFractions = l.absent+other.absent, l.storedFractions+other.storedFractions
	l.belowThousand, l.eitherSome = l.belowThousand+other.belowThousand, append(slices.Clip(l.eitherSome), other.eitherSome...)
}

// isDate reports whether a column holds dates, also dates written without separators.
func (l *look) isDate() bool {
	return l.dates > max(l.numbers, l.texts) || l.compact > 0 && l.compact == min(l.numbers, enough) && l.dates+l.texts == 0
}
