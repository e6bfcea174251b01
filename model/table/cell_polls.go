package table

import "slices"

// No patient may change how another is read, since ε covers a table only as it was read. So the format of ambiguous cells, such as 4.250
// and 05/07/2026, is decided by a poll in which each patient has one vote. Between any two readings lies a result that is too close to
// call, and a person is then asked.

// poll is what the patients of some columns show about a format.
type poll struct {
	leader  byte // 0 if no patient shows a format, or only stray ones
	isClear bool // enough patients show it to overrule the other columns
	isSplit bool // many show the other format
}

const (
	// Among numbers with three decimals whose last zeros are dropped, one in ten shows its mark.
	ambiguousPerStrayVote = 25
	ambiguousPerClearVote = 15

	minMajority = 4 // votes for each dissenting one
)

// ballot has the two formats of a poll, and counts the cells that show each, and those that fit both.
type ballot struct {
	formats [2]byte
	count   func(*cellFormats) (first, second, ambiguous int)
}

var (
	markBallot  = ballot{[2]byte{',', '.'}, func(l *cellFormats) (int, int, int) { return l.comma, l.point, l.ambiguous }}
	orderBallot = ballot{[2]byte{dayFirst, monthFirst}, func(l *cellFormats) (int, int, int) { return l.day, l.month, l.ambiguousDates }}
)

func (b ballot) result(first, second, ambiguous int) poll {
	major, minor := max(first, second), min(first, second)
	if ambiguousPerStrayVote*(first+second) <= ambiguous {
		return poll{}
	}

	p := poll{leader: b.formats[1], isSplit: major <= minMajority*minor}
	if first > second {
		p.leader = b.formats[0]
	}
	p.isClear = !p.isSplit && major >= minSharers && ambiguousPerClearVote*major >= ambiguous
	return p
}

// contests reports whether a poll leaves a doubt about a format that has been chosen without it.
func (p poll) contests(format byte) bool { return p.isSplit || p.leader != 0 && p.leader != format }

// poll asks the patients about some columns, whose cells together have the formats l. usual is the format that would hold without them.
func (o *loader) poll(b ballot, l *cellFormats, columns []int, usual byte) poll {
	first, second, ambiguous := b.count(l)
	if o.mapping.Options.Rules.Lack(ByPolls) { // any cell decides
		leader := b.result(first, second, 0).leader
		return poll{leader: leader, isClear: leader != 0}
	}

	// The cells stand for the patients where the result does not matter, nobody dissents, or each patient has one cell.
	byCells := b.result(first, second, ambiguous)
	isUnanimous := first+second == 0 || min(first, second) == 0 && byCells.leader == usual && usual != 0
	if ambiguous == 0 || isUnanimous || len(columns) == 1 && !o.sheet.patients.repeats() {
		return byCells
	}

	isList := func(at int) bool { return o.formats[at] != nil && o.formats[at].isList }
	return b.result(o.sheet.countVotes(b, slices.DeleteFunc(slices.Clone(columns), isList)))
}

// countVotes counts the patients most of whose cells show the first format or the second, and the others who have an ambiguous cell.
func (s *sheet) countVotes(b ballot, columns []int) (first, second, ambiguous int) {
	leads := map[uint64]int{}
	_, _ = s.eachPatientRow(func(line int, cells [][]byte) { // the rows have been read without an error
		if len(leads) >= formatSampleSize {
			return
		}
		var l cellFormats
		for _, at := range columns {
			l.addCell(cells[at], s.isStored(line, at))
		}
		if one, other, either := b.count(&l); one != other || either > 0 {
			leads[s.patients.patientAt(line)] += one - other
		}
	}, nil)

	for _, lead := range leads {
		switch {
		case lead > 0:
			first++
		case lead < 0:
			second++
		default:
			ambiguous++
		}
	}
	return first, second, ambiguous
}

// usualMark returns the decimal mark that goes with the separator.
func (s *sheet) usualMark() byte {
	if s.separator == ';' {
		return ','
	}
	return '.'
}

// markOfAllColumns polls the used and the unused columns, once. The commas of ticked boxes have no vote.
func (o *loader) markOfAllColumns() poll {
	if o.allMarks != nil {
		return *o.allMarks
	}

	each := make([]cellFormats, len(o.sheet.names))
	_, _ = o.sheet.eachPatientRow(func(_ int, cells [][]byte) { // the rows have been read without an error
		for at := range each {
			each[at].add(cells[at])
		}
	}, nil)

	var all cellFormats
	var columns []int
	for at := range each {
		if o.sheet.settleLists(&each[at], o.mapping); !each[at].isList {
			all.addEvidence(&each[at])
			columns = append(columns, at)
		}
	}
	o.allMarks = new(o.poll(markBallot, &all, columns, o.sheet.usualMark()))
	return *o.allMarks
}
