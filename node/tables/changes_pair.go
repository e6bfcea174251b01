package tables

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"consilium/model/disclosure"
	"consilium/model/table"
)

// change pairs a patient's row in the last snapshot with the row in the present table; -1 stands for no row.
type change struct {
	before  int
	now     int
	differs bool
}

// column is a column of both tables.
type column struct{ last, now int }

// commonColumns returns the columns of both tables. It returns none where most columns differ: then it is another table.
func commonColumns(last, now *table.Lines) (all []column) {
	for i, name := range last.Names {
		if at := slices.Index(now.Names, name); at >= 0 && name != "" {
			all = append(all, column{i, at})
		}
	}
	if 2*len(all) < min(len(last.Names), len(now.Names)) {
		return nil
	}
	return all
}

func cellOf(lines *table.Lines, row, column int) []byte {
	if row < 0 {
		return nil
	}
	return bytes.TrimSpace(lines.Rows[row].Cells[column])
}

// compare matches the patients of both tables for [matchPatients]. It first pairs unchanged rows, then those with the same value in a column of
// identifiers. Without such a column, it pairs the most similar rows.
func compare(last, now *table.Lines) (all []change) {
	columns := commonColumns(last, now)
	same := len(columns) == len(last.Names) && len(columns) == len(now.Names)
	key := func(lines *table.Lines, row int, at func(column) int) uint64 {
		cells := make([][]byte, len(columns))
		for i, c := range columns {
			cells[i] = cellOf(lines, row, at(c))
		}
		return disclosure.Patient(cells)
	}

	// Pair the rows that are equal in all common columns, by their hash. If the tables' columns differ, even these count as changed.
	rows := map[uint64][]int{}
	for row := range last.Rows {
		k := key(last, row, func(c column) int { return c.last })
		rows[k] = append(rows[k], row)
	}

	var added []int
	found := make([]bool, len(last.Rows))
	for row := range now.Rows {
		k := key(now, row, func(c column) int { return c.now })
		// Without common columns all rows have the same hash, which proves nothing. Of equal rows, each is paired once.
		if left := rows[k]; len(left) > 0 && columns != nil {
			all = append(all, change{left[0], row, !same})
			rows[k] = left[1:]
			found[left[0]] = true
		} else {
			added = append(added, row)
		}
	}

	var gone []int
	for row := range last.Rows {
		if !found[row] {
			gone = append(gone, row)
		}
	}

	// Among the rows that are left, find the patients whose values have changed. The others are new or deleted.
	partner := pairByIdentifier(last, now, columns, gone, added)
	if partner == nil && columns != nil {
		partner = pairBySimilarity(last, now, columns, gone, added)
	}

	for _, row := range added {
		before, changed := partner[row]
		if !changed {
			before = -1
		} else {
			found[before] = true
		}
		all = append(all, change{before, row, true})
	}

	for _, row := range gone {
		if !found[row] {
			all = append(all, change{row, -1, true})
		}
	}
	return all
}

// pairByIdentifier pairs rows by a column of identifiers: one in which no value occurs twice in either table, and most values occur in
// both. gone and added are the unpaired rows of last and of now, and the result maps rows of now to rows of last. It returns nil if
// there is no such column.
func pairByIdentifier(last, now *table.Lines, columns []column, gone, added []int) map[int]int {
	var best column
	most := min(len(last.Rows), len(now.Rows)) / 2
	var rows map[string]int
	for _, c := range columns {
		before := distinct(last, c.last)
		after := distinct(now, c.now)
		both := 0
		for value := range after {
			if _, ok := before[value]; ok {
				both++
			}
		}
		if both > most {
			best = c
			most = both
			rows = before
		}
	}

	if rows == nil {
		return nil
	}
	left := map[int]bool{}
	partner := map[int]int{}
	for _, row := range gone {
		left[row] = true
	}

	for _, row := range added {
		if before, ok := rows[string(cellOf(now, row, best.now))]; ok && left[before] {
			partner[row] = before
		}
	}
	return partner
}

// distinct maps the values of a column to their rows. It returns nil if the column cannot be an identifier: a row lacks a value, two
// rows share one, or a value has a decimal mark, as measurements do.
func distinct(lines *table.Lines, column int) map[string]int {
	rows := make(map[string]int, len(lines.Rows))
	for row := range lines.Rows {
		value := string(cellOf(lines, row, column))
		if _, twice := rows[value]; twice || value == "" || strings.ContainsAny(value, ".,") {
			return nil
		}
		rows[value] = row
	}
	return rows
}

// maxPairs limits the comparisons of pairBySimilarity. In a larger table without identifiers, changed patients count as deleted and new.
const maxPairs = 1 << 23

// pairBySimilarity pairs the rows that have the most values in common, and at least half of them.
func pairBySimilarity(last, now *table.Lines, columns []column, gone, added []int) map[int]int {
	partner := map[int]int{}
	if len(gone)*len(added) > maxPairs {
		return partner
	}
	type pair struct{ before, now, same int }
	var pairs []pair
	for _, a := range added {
		for _, b := range gone {
			same := 0
			for _, c := range columns {
				if bytes.Equal(cellOf(last, b, c.last), cellOf(now, a, c.now)) {
					same++
				}
			}
			if 2*same >= len(columns) {
				pairs = append(pairs, pair{b, a, same})
			}
		}
	}

	// Match greedily, the most similar pairs first.
	slices.SortStableFunc(pairs, func(a, b pair) int { return cmp.Compare(b.same, a.same) })
	taken := map[int]bool{}
	for _, p := range pairs {
		if _, has := partner[p.now]; !has && !taken[p.before] {
			partner[p.now] = p.before
			taken[p.before] = true
		}
	}
	return partner
}
