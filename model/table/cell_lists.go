package table

import (
	"bytes"
	"math/bits"
	"strings"
)

// A question with several boxes is exported as the codes of the ticked ones: 2, "1,3" or "1,3,4". A pair of codes looks like a number with
// a decimal comma.

// codeLists collects the evidence that a column has such lists. Its sets have a bit for each code below 64.
type codeLists struct {
	cells     int
	isRefuted bool   // a cell has a comma, but is no list
	alone     uint64 // the codes that fill a cell
	listed    uint64
	later     uint64 // the codes behind a comma
}

// codeBit returns the bit of a code, or 0 if the text is none.
func codeBit(text []byte) uint64 {
	if len(text) == 0 || len(text) > 2 || len(text) == 2 && text[0] == '0' {
		return 0
	}
	return 1 << uint(parseDigits(text)) // −1 and the codes from 64 on are shifted out
}

// add adds a cell that is no whole number.
func (l *codeLists) add(cell []byte) {
	if l.isRefuted || bytes.IndexByte(cell, ',') < 0 {
		return
	}

	var codes uint64
	for text := range bytes.SplitSeq(cell, []byte(",")) {
		code := codeBit(text)
		if l.isRefuted = code == 0 || codes&code != 0; l.isRefuted { // no box is ticked twice, but a measurement may be 1,1
			return
		}
		if codes != 0 {
			l.later |= code
		}
		codes |= code
	}
	l.cells++
	l.listed |= codes
}

// areLikely reports whether most listed codes also occur alone. Doses such as 0,5 and 1,5 differ by having a single code behind the comma.
func (l *codeLists) areLikely() bool {
	return !l.isRefuted && l.cells >= minSharers && 2*bits.OnesCount64(l.listed&l.alone) > bits.OnesCount64(l.listed) &&
		(bits.OnesCount64(l.later) > 1 || l.later != 1<<5)
}

// settleLists decides whether a column's commas separate codes. In a file that may have decimal commas, every listed code must occur alone.
func (s *sheet) settleLists(l *cellFormats, m *Mapping) {
	if m.Options.Rules.Lack(TickedBoxes) || l.point > 0 || !l.lists.areLikely() {
		return
	}
	if l.lists.listed&^l.lists.alone == 0 || m.Decimal != "," && s.formatsOfAll().point > 0 {
		l.isList = true
		l.comma = 0
	}
}

// settleNewLists asks the model instead, since new patients may be too few to show their lists. In a category without decimal levels, a
// comma separates codes, unless only zeros follow it.
func (o *loader) settleNewLists() {
	for _, t := range o.targets {
		if t.plain == nil || t.variable == nil || t.variable.Levels == nil || strings.Contains(strings.Join(t.variable.Levels, ""), ".") {
			continue
		}
		if l := o.formats[t.plain.at]; !l.lists.isRefuted && l.lists.later > 1<<0 {
			l.isList = true
			l.comma = 0
		}
	}
}
