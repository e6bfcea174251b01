package table

import (
	"math"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// kind says how to read a column's cells.
type kind int

const (
	numbers kind = iota
	dates
	categories
	texts // any text, for expressions
)

// input is a column of the file, read for one variable or expression.
type input struct {
	name  string // of the column
	at    int
	kind  kind
	unit  string // of a number; it may follow the number in the cell
	mark  byte   // decimal
	order byte   // of dates
	short bool   // years may have two digits
	rules rules

	empty    float64            // what an empty cell means
	known    map[string]float64 // what texts mean that have been found among the rules
	common   []rule             // the first of them, which a category finds sooner than by a hash
	levels   []string           // of texts
	values   []float64
	clock    bool     // there are dates with a time
	folded   []string // texts that differ from a level only in capitals
	noDates  []string // 0000-00-00 and the like
	misfits  misfits
	censored misfits // numbers beyond a limit of measurement: ">90"
	serials  misfits // numbers in a column of dates, as Excel counts days
	doubtful misfits // numbers that mean missing at the variable, but are in another unit here
	doubts   []float64
}

// rule gives the meaning of a text, or of any plain decimal of the same value.
type rule struct {
	text   string
	number float64 // NaN if it is none
	means  float64
}

// rules are found by their text and by their value. The first of equal rules counts.
type rules struct {
	texts    map[string]float64
	decimals map[string][]rule
	folded   map[string]float64 // levels in small letters; NaN where two are the same
	numbers  []rule
	dates    bool // one is about a date, such as 9999-12-31 for missing
}

func (r *rules) add(text, decimal string, means float64) {
	if r.texts == nil {
		r.texts, r.decimals = map[string]float64{}, map[string][]rule{}
	}
	if _, ok := r.texts[text]; !ok {
		r.texts[text] = means
	}
	if plain, ok := plainDecimal(decimal, '.'); ok {
		one := rule{text: text, means: means}
		one.number, _ = number([]byte(plain), '.')
		r.decimals[plain], r.numbers = append(r.decimals[plain], one), append(r.numbers, one)
	}
	if _, ok := parts([]byte(text)); ok {
		r.dates = true
	}
}

// local adds a rule for a text of table.toml, where a number may be written as in the file: "99,9".
func (in *input) local(text string, means float64) {
	decimal := text
	if in.mark == ',' && !strings.Contains(text, ".") {
		decimal = strings.Replace(text, ",", ".", 1)
	}
	in.rules.add(text, decimal, means)
}

// level adds a rule for a level or its code. People also write these with other capitals.
func (r *rules) level(text string, means float64) {
	r.add(text, text, means)
	if r.folded == nil {
		r.folded = map[string]float64{}
	}
	small := strings.ToLower(text)
	if other, ok := r.folded[small]; ok && other != means {
		means = math.NaN()
	}
	r.folded[small] = means
}

// of returns the meaning of a text. The same text comes first, then the same number. Codes with leading zeros, such as 042 and
// 0042, are not compared as numbers.
func (r *rules) of(text string, mark byte) (float64, bool) {
	if x, ok := r.texts[text]; ok {
		return x, true
	}
	decimal, ok := plainDecimal(text, mark)
	if !ok {
		return 0, false
	}
	same := r.decimals[decimal]
	if at := slices.IndexFunc(same, func(one rule) bool { return !isCode(one.text) || !isCode(text) }); at >= 0 {
		return same[at].means, len(same) < 2 || !isCode(same[at].text) // 42 may be either
	}
	return 0, false
}

// mostKnown limits how many texts are remembered with their meanings.
const mostKnown = 100_000

func (in *input) read(line int, cell []byte) float64 {
	if len(cell) == 0 {
		return in.empty
	}
	switch in.kind {
	case numbers:
		if x, ok := number(cell, in.mark); ok {
			return in.number(line, x)
		}
	case dates:
		if x, ok := shortDate(cell); ok && !in.rules.dates {
			return x
		}
	}

	for i := range in.common {
		if in.common[i].text == string(cell) {
			return in.common[i].means
		}
	}
	if x, ok := in.known[string(cell)]; ok {
		return x
	}

	x, ok := in.meaning(cell)
	if !ok {
		in.misfitsFor(cell).add(string(cell), line)
		return math.NaN()
	}
	if in.kind == texts || len(in.known) < mostKnown {
		in.known[string(cell)] = x
	}
	if len(in.common) < 4 {
		in.common = append(in.common, rule{text: string(cell), means: x})
	}
	return x
}

// readStored reads a cell that a workbook stores as a number.
func (in *input) readStored(line int, cell []byte) float64 {
	if x, ok := number(cell, '.'); ok && in.kind == numbers {
		return in.number(line, x)
	}
	return in.read(line, cell)
}

// misfitsFor returns where a cell without a meaning is counted.
func (in *input) misfitsFor(cell []byte) *misfits {
	if in.kind == numbers && isCensored(string(cell)) {
		return &in.censored
	}
	if in.kind == dates {
		if x, ok := anyNumber(cell, '.'); ok && isExcelDay(x) {
			return &in.serials
		}
	}
	return &in.misfits
}

func (in *input) number(line int, x float64) float64 {
	for i := range in.rules.numbers {
		if in.rules.numbers[i].number == x {
			return in.rules.numbers[i].means
		}
	}
	if in.doubts != nil && slices.Contains(in.doubts, x) {
		in.doubtful.add("", line)
	}
	return x
}

// meaning returns the meaning of a text that is not a number.
func (in *input) meaning(cell []byte) (float64, bool) {
	text := norm.NFC.String(string(cell))
	if x, ok := in.rules.of(text, in.mark); ok {
		return x, true
	}
	switch in.kind {
	case numbers:
		if value, ok := strings.CutSuffix(text, in.unit); ok && in.unit != "" {
			return number(trim([]byte(value)), in.mark)
		}
	case dates:
		return in.date(cell)
	case categories:
		if x, ok := in.rules.folded[strings.ToLower(text)]; ok && x == x {
			in.folded = append(in.folded, text)
			return x, true
		}
	case texts:
		if x, ok := in.known[text]; ok { // the same with other accents
			return x, true
		}
		in.levels = append(in.levels, text)
		in.known[text] = float64(len(in.levels) - 1)
		return in.known[text], true
	}
	return 0, false
}

func (in *input) date(cell []byte) (float64, bool) {
	d, ok := parts(cell)
	if !ok || d.short && !in.short {
		return 0, false
	}
	in.clock = in.clock || d.clock
	if d.part == [3]int{} || d.part == [3]int{1, 1, 1} { // 0000-00-00 and 0001-01-01, as databases have them
		in.noDates = append(in.noDates, string(cell))
		return math.NaN(), true
	}
	return d.days(in.order)
}

// misfits are the texts without a meaning, and their places.
type misfits struct {
	rows  int
	lines []int // the first ones
	texts []*misfit
	index map[string]*misfit

	patients *patientIndex // nil if each line is a patient
}

type misfit struct {
	text  string
	rows  int
	lines []int
	sharers
}

const (
	mostLines = 5    // that are named
	mostTexts = 1000 // that are counted separately
)

// addLine counts a row, without its text.
func (m *misfits) addLine(line int) {
	if m.rows++; len(m.lines) < mostLines {
		m.lines = append(m.lines, line)
	}
}

func (m *misfits) add(text string, line int) {
	m.addLine(line)

	one := m.index[text]
	if one == nil {
		if len(m.texts) == mostTexts {
			return
		}
		if m.index == nil {
			m.index = map[string]*misfit{}
		}
		one = &misfit{text: text}
		m.texts, m.index[text] = append(m.texts, one), one
	}
	one.sharers.add(m.patients.patientAt(line))
	if one.rows++; len(one.lines) < mostLines {
		one.lines = append(one.lines, line)
	}
}
