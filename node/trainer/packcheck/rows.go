package packcheck

import (
	"math"
	"slices"

	"consilium/model/table"
)

// One equal row proves little: in a table of a few categories, every invented patient equals a real one. So a match has to be
// improbable, and its weight of evidence is counted in bits.
const (
	minTokens    = 3  // of anything that is searched for
	minNumbers   = 8  // distinct ones, with which a single row identifies its patient
	orderedBits  = 32 // of rows in the table's order, beyond the bits that say where they begin
	shuffledBits = 20 // of rows in any order, likewise
	maxGap       = 8  // tokens between two rows of a run, such as a row number and a prediction
)

// rowIndex finds the rows of a table in a text. A passage is one row, or several successive ones.
type rowIndex struct {
	ignored    map[string]bool  // tokens that only some formats write
	lengths    map[uint64][]int // of the passages, by the hash of their first minTokens tokens
	counts     map[uint64]int   // of each row in the table, by its hash
	conclusive map[uint64]bool  // the hashes of passages that do not occur by chance
	rowBits    float64          // the evidence of one row that equals some row of the table
}

func newRowIndex(lines *table.Lines) *rowIndex {
	x := &rowIndex{
		ignored:    ignoredTokens(lines.Names),
		lengths:    map[uint64][]int{},
		counts:     map[uint64]int{},
		conclusive: map[uint64]bool{},
	}

	all := newSequence()
	bounds := []int{0} // row i has the tokens from bounds[i] to bounds[i+1]
	for i, row := range lines.Rows {
		for _, cell := range row.Cells {
			all.add(cell, x.ignored)
		}
		bounds = append(bounds, all.len())
		x.counts[all.hash(bounds[i], bounds[i+1])]++
		x.addPassage(all, bounds[i], bounds[i+1], isIdentifying(row))
	}
	contents := newRowContents(lines, x.ignored)
	x.addOrderedRuns(all, bounds, contents)

	// The share of repeated rows estimates the chance that a new patient equals one in the table (Good and Turing).
	repeated := 0
	for _, count := range contents.counts {
		if count > 1 {
			repeated += count
		}
	}
	x.rowBits = -math.Log2(float64(repeated+1) / float64(len(lines.Rows)+1))
	return x
}

// ignoredTokens returns the spellings of a missing value, and the columns' names, which JSON repeats in each row.
func ignoredTokens(names []string) map[string]bool {
	ignored := map[string]bool{"NA": true, "NaN": true, "nan": true, "None": true, "null": true, "NULL": true}
	for _, name := range names {
		for token := range tokens([]byte(name)) {
			ignored[string(token)] = !isNumber(token)
		}
	}
	return ignored
}

func isIdentifying(row table.Line) bool {
	numbers := map[string]bool{}
	for _, cell := range row.Cells {
		if len(cell) > 0 && isNumber(cell) {
			numbers[string(cell)] = true
		}
		if len(numbers) == minNumbers {
			return true
		}
	}
	return false
}

// addOrderedRuns adds the shortest conclusive passage that begins at each row.
func (x *rowIndex) addOrderedRuns(all *sequence, bounds []int, contents rowContents) {
	rows := len(bounds) - 1
	information := make([]float64, rows+1) // of the first i rows
	var previous uint64
	for i := range rows {
		information[i+1] = information[i]
		// A row that repeats its predecessor is no surprise in a sorted table.
		if row := contents.hashes[i]; row != previous {
			information[i+1] -= math.Log2(float64(contents.counts[row]) / float64(rows))
			previous = row
		}
	}

	needed := orderedBits + math.Log2(float64(rows))
	for first := range rows {
		end, _ := slices.BinarySearch(information, information[first]+needed)
		if end <= rows && information[first+1] > information[first] {
			x.addPassage(all, bounds[first], bounds[end], true)
		}
	}

	// A sorted table of a few categories has no such passage. It is still recognised as a whole, at one bit for each token.
	if all.len() >= orderedBits {
		x.addPassage(all, 0, all.len(), true)
	}
}

func (x *rowIndex) addPassage(all *sequence, start, end int, isConclusive bool) {
	if end-start < minTokens {
		return
	}

	if key := all.hash(start, start+minTokens); !slices.Contains(x.lengths[key], end-start) {
		x.lengths[key] = append(x.lengths[key], end-start)
	}
	if isConclusive {
		x.conclusive[all.hash(start, end)] = true
	}
}

// occursIn reports whether a text has a conclusive passage, or a run of distinct rows that is too long to be a coincidence.
func (x *rowIndex) occursIn(text []byte) bool {
	all := newSequence()
	all.add(text, x.ignored)

	seen := map[uint64]bool{}
	var run, longest, runEnd int
	for start := 0; start+minTokens <= all.len(); start++ {
		for _, length := range x.lengths[all.hash(start, start+minTokens)] {
			if start+length > all.len() {
				continue
			}
			passage := all.hash(start, start+length)
			if x.conclusive[passage] {
				return true
			}
			if x.counts[passage] == 0 || start < runEnd {
				continue
			}

			if start-runEnd > min(maxGap, length-1) { // a row that is not the table's would fit in between
				run = 0
			}
			if !seen[passage] {
				seen[passage] = true
				run++
			}
			runEnd = start + length
			longest = max(longest, run)
		}
	}
	return longest > 1 && float64(longest)*x.rowBits >= shuffledBits+math.Log2(float64(len(seen)))
}
