package table

import (
	"bytes"
	"cmp"
	"math"
	"regexp"
	"strconv"
	"strings"
	"sync"
)

// Orders of a date's parts. yearFirst is always accepted, whatever order is expected.
const (
	dayFirst   = 'd'
	monthFirst = 'm'
	yearFirst  = 'y'
)

// dateParts are the three numbers of a date in their order in the text. begin is the order as far as the text shows it: yearFirst for
// 2026-05-31, dayFirst for 31.05.2026 and 31-MAY-2026, and 0 for 05/07/2026, which may begin with the day or the month.
type dateParts struct {
	part  [3]int
	begin byte
	clock bool // a time of the day follows
	short bool // the year has two digits

	clockText string // that time
}

// dateForm is a date format: a regular expression, and the numbers of its groups that hold the year, the month and the day.
type dateForm struct {
	form             *regexp.Regexp
	year, month, day int
	begin            byte
}

// dateForms are tried in turn. A time may follow each date, and is the last match. Compiling them takes milliseconds, which
// a command that reads no date should not wait for.
var dateForms = sync.OnceValue(func() (forms []dateForm) {
	const month, moment = `(\d{1,2}|\pL{3,9})`, `(?:[ T,:]+(\d{1,2}:\d\d[\d:.,+ ZAPMUTCapm-]*))?$`
	for separator, begin := range map[string]byte{"-": 0, "/": 0, `\.`: dayFirst} {
		forms = append(forms,
			dateForm{regexp.MustCompile(`^(\d{4})` + separator + month + separator + `(\d{1,2})` + moment), 1, 2, 3, yearFirst},
			dateForm{regexp.MustCompile(`^(\d{1,2})` + separator + month + separator + `(\d{4}|\d\d)` + moment), 3, 2, 1, begin})
	}
	return append(forms,
		dateForm{regexp.MustCompile(`^(\d{4})(\d\d)(\d\d)((?:[01]\d|2[0-3])[0-5]\d(?:[0-5]\d(?:\.\d+)?)?(?:Z|[-+]\d{4})?)?$`), 1, 2, 3,
			yearFirst}, // as HL7
		dateForm{regexp.MustCompile(`^(\d{4})(\d\d)(\d\d)` + moment), 1, 2, 3, yearFirst},
		dateForm{regexp.MustCompile(`^(\d{1,2})\.? ?(\pL{3,9})[., ]{0,2}(\d{4}|\d\d)` + moment), 3, 2, 1, dayFirst}, // as SAS and Stata
		// May 31, 2026 counts as dayFirst too, since splitDate reorders its parts to day, month, year.
		dateForm{regexp.MustCompile(`^(\pL{3,9})\.? (\d{1,2}),? (\d{4})` + moment), 3, 1, 2, dayFirst})
})

// splitDate splits a date: 2026-05-31, 31.05.2026, 5/31/2026, 31-MAY-2026, 31MAY2026, May 31, 2026, 20260531 or 20260531143005. A
// time may follow each. It marks years of two digits.
func splitDate(cell []byte) (d dateParts, ok bool) {
	if len(cell) < 6 || len(cell) > 40 || !bytes.ContainsAny(cell, "0123456789") {
		return d, false
	}
	for _, f := range dateForms() {
		found := f.form.FindSubmatch(cell)
		if found == nil {
			continue
		}
		month := string(found[f.month])
		d = dateParts{begin: f.begin, clock: len(found[4]) > 0, short: len(found[f.year]) == 2, clockText: string(found[4])}
		if named := monthNamed(month); named > 0 {
			month = strconv.Itoa(named)
			d.begin = cmp.Or(d.begin, dayFirst)
		}
		year, _ := strconv.Atoi(string(found[f.year]))
		day, _ := strconv.Atoi(string(found[f.day]))
		middle, err := strconv.Atoi(month)
		d.part = [3]int{day, middle, year}
		if d.begin == yearFirst {
			d.part = [3]int{year, middle, day}
		}
		return d, err == nil
	}
	return d, false
}

// months has the first letters of their names, in the languages of some hospitals.
var months = [12]string{
	"jan jän gen ene", "feb fév fev", "mar mär mrz mae maa", "apr avr abr", "may mai mag maj mei", "jun juin giu",
	"jul juil lug", "aug aoû aou ago", "sep set", "oct okt ott out", "nov", "dec dez déc dic",
}

// monthNamed returns the number of a month by its name, or 0 if the text is no month.
func monthNamed(text string) int {
	text = strings.ToLower(text)
	month := 0
	longest := 0
	for i, names := range months {
		for name := range strings.FieldsSeq(names) {
			if strings.HasPrefix(text, name) && len(name) > longest {
				month = i + 1
				longest = len(name)
			}
		}
	}
	return month
}

// days returns the date in days since 1970-01-01. order decides about dates that may be read either way.
func (d dateParts) days(order byte) (float64, bool) {
	if d.begin != 0 {
		order = d.begin
	}
	year := d.part[2]
	month := d.part[1]
	day := d.part[0]
	switch order {
	case monthFirst:
		month, day = day, month
	case yearFirst:
		year, day = day, year
	}
	if d.short {
		if year += 1900; year < 1969 { // R's rule: 69 to 99 are 19xx, and 00 to 68 are 20xx
			year += 100
		}
	}
	return dayNumber(year, month, day)
}

// dayNumber counts the days from 1970-01-01 in the Gregorian calendar. Its year begins in March, so that the leap day is the
// last.
func dayNumber(year, month, day int) (float64, bool) {
	if year < 1 || month < 1 || month > 12 || day < 1 || day > daysIn(year, month) {
		return math.NaN(), false
	}
	if month <= 2 {
		year--
		month += 12
	}

	// (153·m + 2)/5 is the number of days in the first m months from March, and 719469 is this count's value on 1970-01-01.
	return float64(365*year + year/4 - year/100 + year/400 + (153*(month-3)+2)/5 + day - 719469), true
}

func daysIn(year, month int) int {
	switch {
	case month == 2 && year%4 == 0 && (year%100 != 0 || year%400 == 0):
		return 29
	case month == 2:
		return 28
	case month == 4 || month == 6 || month == 9 || month == 11:
		return 30
	}
	return 31
}

// parseCommonDate is the fast path for 2026-05-31 and 31.05.2026, the two commonest forms, which spares them the regular expressions.
func parseCommonDate(cell []byte) (days float64, ok bool) {
	if len(cell) != 10 {
		return 0, false
	}
	switch {
	case cell[4] == '-' && cell[7] == '-':
		return dayNumber(parseDigits(cell[0:4]), parseDigits(cell[5:7]), parseDigits(cell[8:10]))
	case cell[2] == '.' && cell[5] == '.':
		return dayNumber(parseDigits(cell[6:10]), parseDigits(cell[3:5]), parseDigits(cell[0:2]))
	}
	return 0, false
}

// parseDigits returns the number that the digits make, or -1 if there is any other character.
func parseDigits(cell []byte) int {
	x := 0
	for _, c := range cell {
		if c < '0' || c > '9' {
			return -1
		}
		x = 10*x + int(c-'0')
	}
	return x
}
