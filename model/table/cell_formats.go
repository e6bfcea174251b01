package table

import (
	"bytes"
	"slices"
)

// cellFormats collects evidence on how the cells of a column are written, in a pass over the rows before any value is parsed. Without
// it, 1,234 could be a thousand or one, and 05/07/2026 could be in May or in July. loader.prepareInputs draws the conclusions.
type cellFormats struct {
	numbers, dates, texts      int
	comma, point, ambiguous    int // numbers whose decimal mark is a comma, is a point, or may be either
	day, month, ambiguousDates int // dates that begin with the day, with the month, or may begin with either
	unambiguousDates           int // dates with only one possible order
	compact                    int // numbers such as 20260531 that are dates
	shortYears                 int // dates whose years have two digits
	codes                      int // 0042 and 2E1: texts rather than numbers
	missingWords               int // words for a missing value, which say nothing about the column
	storedFractions            int // numbers with decimals that a workbook stores, which say nothing about the mark in texts

	ambiguousMark   byte      // the mark in the ambiguous numbers
	ambiguousSample []float64 // the first of them, with that mark read as the decimal mark
	belowThousand   int       // whole numbers below 1000, as they occur beside 1.200 and 12.300
	isThousands     bool      // in a draft: the same column of another table has only whole numbers from 1000 on

	lists  codeLists
	isList bool // its commas separate codes: see [sheet.settleLists]
}

// formatSampleSize is the number of cells that show how all are written. A later cell that is written differently does not fit.
const formatSampleSize = 10_000

// add classifies one cell as a number, a date, a word for missing or a text, and counts what it shows about the format.
func (l *cellFormats) add(cell []byte) {
	if cell = trim(cell); len(cell) == 0 {
		return
	}

	// Count the characters that are no digits, up to two, so that plain numbers need no parsing.
	marks := 0
	at := 0
	for i, c := range cell {
		if c < '0' || c > '9' {
			if marks++; marks > 1 {
				break
			}
			at = i
		}
	}

	if marks == 0 {
		l.lists.alone |= codeBit(cell)
	} else {
		l.lists.add(cell)
	}

	switch {
	case marks == 0:
		l.addInteger(cell)
	case l.isSettled():
	case isMissingWord(cell):
		l.missingWords++
	// A single point or comma is the decimal mark, unless it could separate thousands: one to three digits before it, without a leading
	// zero, and exactly three after it.
	case marks == 1 && (cell[at] == '.' || cell[at] == ',') && (len(cell)-at != 4 || at > 3 || cell[0] == '0'):
		l.numbers++
		if cell[at] == '.' {
			l.point++
		} else {
			l.comma++
		}
	default:
		l.addOther(cell)
	}
}

// isSettled reports whether enough cells have shown how the column is written.
func (l *cellFormats) isSettled() bool {
	return max(l.comma+l.point, l.unambiguousDates, l.texts) >= formatSampleSize
}

// addCells adds cells of a column with their lines, until it is settled.
func (l *cellFormats) addCells(s *sheet, column int, lines []int, cells [][]byte) {
	if l.isSettled() {
		return
	}
	for i, cell := range cells {
		l.addCell(cell, s.isStored(lines[i], column))
	}
}

// addCell adds a cell, which a workbook may store as a number.
func (l *cellFormats) addCell(cell []byte, stored bool) {
	if stored && bytes.IndexByte(cell, '.') >= 0 {
		if _, ok := parseNumber(cell, '.'); ok {
			l.numbers++
			l.storedFractions++
			return
		}
	}
	l.add(cell)
}

// fractions counts the numbers that certainly have decimals.
func (l *cellFormats) fractions() int { return l.comma + l.point + l.storedFractions }

func (l *cellFormats) addInteger(cell []byte) {
	l.numbers++
	switch n := len(cell); {
	case n < 4:
		l.belowThousand++
	// It may be a date without separators: yyyymmdd, perhaps followed by hhmm or hhmmss.
	case n >= 8 && (cell[0] == '1' || cell[0] == '2') && l.compact < formatSampleSize:
		year := parseDigits(cell[:4])
		month := parseDigits(cell[4:6])
		day := parseDigits(cell[6:8])
		if _, ok := dayNumber(year, month, day); ok && (n == 8 || n == 12 || n == 14) && year > 1850 && year < 2150 {
			l.compact++
		}
	}
	if len(cell) > 1 && cell[0] == '0' {
		l.codes++
	}
}

// addOther classifies a cell by parsing it with both decimal marks. If both succeed and it has a mark, as in 1,234, it is ambiguous.
func (l *cellFormats) addOther(cell []byte) {
	_, point := parseNumber(cell, '.')
	_, comma := parseNumber(cell, ',')
	switch {
	case point && comma:
		l.numbers++
		if at := bytes.IndexAny(cell, ",."); at >= 0 {
			l.ambiguous++
			if len(l.ambiguousSample) < 1000 {
				x, _ := parseNumber(cell, cell[at])
				l.ambiguousMark = cell[at]
				l.ambiguousSample = append(l.ambiguousSample, x)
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
		l.addDate(cell)
	}
}

func (l *cellFormats) addDate(cell []byte) {
	d, ok := splitDate(cell)
	if !ok {
		l.texts++
		l.addWithUnit(cell)
		return
	}
	l.dates++
	if d.short {
		l.shortYears++
	}
	switch {
	case d.begin != 0:
		l.unambiguousDates++
	// A part above 12 cannot be the month, and so shows the order.
	case d.part[0] > 12:
		l.day++
		l.unambiguousDates++
	case d.part[1] > 12:
		l.month++
		l.unambiguousDates++
	default:
		l.ambiguousDates++
	}
}

// addWithUnit notes the decimal mark of a number with its unit, as in 72.5 kg.
func (l *cellFormats) addWithUnit(cell []byte) {
	last := bytes.LastIndexAny(cell, "0123456789")
	_, point := parseNumber(cell[:last+1], '.')
	_, comma := parseNumber(cell[:last+1], ',')
	switch {
	case point && !comma:
		l.point++
	case comma && !point:
		l.comma++
	}
}

// decimalMark returns the decimal mark of the column, or 0 if no cell shows it.
func (l *cellFormats) decimalMark() byte {
	switch {
	case l.comma > l.point:
		return ','
	case l.point > 0:
		return '.'
	}
	return 0
}

// formatsOfAll returns the formats of all cells of a sheet whose rows have been read without an error.
func (s *sheet) formatsOfAll() *cellFormats {
	if s.allFormats == nil {
		s.allFormats = &cellFormats{}
		_, _ = s.eachPatientRow(func(_ int, cells [][]byte) {
			for _, cell := range cells {
				s.allFormats.add(cell)
			}
		}, nil)
	}
	return s.allFormats
}

// guessDecimalMark returns the decimal mark of a whole sheet, given the formats of all its cells, or 0 if nothing shows it. Where the
// cells do not, semicolons as separators suggest a decimal comma.
func (s *sheet) guessDecimalMark(all *cellFormats) byte {
	mark := all.decimalMark()
	if mark == 0 && s.separator == ';' {
		return ','
	}
	return mark
}

// countInRange counts the sampled ambiguous numbers that lie in a range, under both readings of their mark: as the decimal mark, and as
// a separator of thousands.
func (l *cellFormats) countInRange(least, most float64) (decimal, thousands int) {
	for _, x := range l.ambiguousSample {
		if x >= least && x <= most {
			decimal++
		}
		if x *= 1000; x >= least && x <= most {
			thousands++
		}
	}
	return decimal, thousands
}

// decimalMarkFor uses a variable's range to choose the decimal mark of ambiguous numbers such as 1,234. It keeps the expected mark,
// unless that puts fewer than half of them into the range and the other mark at least nine in ten.
func (l *cellFormats) decimalMarkFor(least, most float64, expected byte) byte {
	if l.ambiguous == 0 {
		return expected
	}
	decimal, thousands := l.countInRange(least, most)
	all := len(l.ambiguousSample)
	other := byte('.' + ',' - l.ambiguousMark) // other is whichever of '.' and ',' the cells do not have
	switch {
	case expected != l.ambiguousMark && 2*thousands < all && 10*decimal >= 9*all:
		return l.ambiguousMark
	case expected == l.ambiguousMark && 2*decimal < all && 10*thousands >= 9*all:
		return other
	}
	return expected
}

// hasThreeDecimals reports whether numbers have three decimals, such as 7.380 and 7.412, and are not thousands. Thousands differ by
// a larger ratio than a pH or a specific gravity does, and some numbers among them are below 1000. It disregards that many stray cells.
func (l *cellFormats) hasThreeDecimals(maxRatio float64, strays int) bool {
	if len(l.ambiguousSample) == 0 || l.belowThousand > strays || l.isThousands {
		return false
	}
	sorted := slices.Sorted(slices.Values(l.ambiguousSample))
	least, most := sorted[strays], sorted[len(sorted)-1-strays]
	return least > 0 && most < maxRatio*least
}

// dateOrder returns the order of dates, or 0 if no cell shows it.
func (l *cellFormats) dateOrder() byte {
	switch {
	case l.day > l.month:
		return dayFirst
	case l.month > 0:
		return monthFirst
	}
	return 0
}

// addEvidence adds another column's evidence on the decimal mark and the order of dates, which the columns of one file tend to share.
func (l *cellFormats) addEvidence(other *cellFormats) {
	l.comma += other.comma
	l.point += other.point
	l.ambiguous += other.ambiguous
	l.day += other.day
	l.month += other.month
	l.ambiguousDates += other.ambiguousDates
}

// merge adds what another hospital's column shows.
func (l *cellFormats) merge(other *cellFormats) {
	l.addEvidence(other)
	l.isList = l.isList || other.isList
	l.numbers += other.numbers
	l.dates += other.dates
	l.texts += other.texts
	l.unambiguousDates += other.unambiguousDates
	l.compact += other.compact
	l.shortYears += other.shortYears
	l.codes += other.codes
	l.missingWords += other.missingWords
	l.storedFractions += other.storedFractions
	l.belowThousand += other.belowThousand
	l.ambiguousSample = append(slices.Clip(l.ambiguousSample), other.ambiguousSample...)
}

// isDate reports whether a column holds dates, also dates written without separators.
func (l *cellFormats) isDate() bool {
	// Numbers such as 20260531 are dates only if all numbers are. compact stops counting at formatSampleSize.
	return l.dates > max(l.numbers, l.texts) || l.compact > 0 && l.compact == min(l.numbers, formatSampleSize) && l.dates+l.texts == 0
}
