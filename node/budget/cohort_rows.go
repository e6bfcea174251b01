package budget

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"strings"

	"gonum.org/v1/gonum/mathext"

	"consilium/model/disclosure"
	"consilium/model/table"
	"consilium/node/policy"
)

// An export may give its patients new pseudonyms. They are then recognised by a row that is unique in an earlier table and in a later
// one, and equal but for the identifier. Two people can have equal rows too, so a row never decides whether a study uses a patient,
// or the one would change how the other is selected. Such rows refuse a declaration, and let a table carry all charges.

// rowList has two hashes for each distinct row of a patient: that of the cells beside the identifier, and that of the identifier.
var rowList = hashList{".rows", hashRows}

// byChance is the probability with which the equal rows of two tables of different people pass for the same people. Among tables of
// one size it takes 14 rows to fall below it.
const byChance = 1e-4

// hashRows returns the hashes of rowList. The order of the columns makes no difference, nor does the letter case of their names.
func hashRows(ctx context.Context, home string, m *table.Mapping) (members, error) {
	data, err := m.Load(ctx)
	if err != nil {
		return members{}, err
	}
	_, bySubject, err := identifyIn(data, home, m)
	if err != nil || len(bySubject) == 0 {
		return members{}, err
	}
	key, errKey := policy.Secrets(home)
	t, report, errTable := table.Read(data, m, &table.Dictionary{})
	lines, errLines := table.ReadLines(data, m)
	if err := errors.Join(errKey, errTable, errLines); err != nil {
		return members{}, err
	}

	patientOf := map[uint64]uint64{} // by [table.Line.Patient]
	for row, subject := range t.Subjects {
		if hash, isNamed := bySubject[subject]; isNamed {
			patientOf[t.Patients[row]] = hash
		}
	}
	var columns []int
	for at, name := range lines.Names {
		// A column without a name numbers the rows, and a constant one may have the export's date.
		differs := func(line table.Line) bool {
			return at < len(line.Cells) && !bytes.Equal(line.Cells[at], lines.Rows[0].Cells[at])
		}
		if name != "" && !strings.EqualFold(name, report.Account.Column) && slices.ContainsFunc(lines.Rows, differs) {
			columns = append(columns, at)
		}
	}
	slices.SortStableFunc(columns, func(a, b int) int {
		return strings.Compare(table.FoldCase(lines.Names[a]), table.FoldCase(lines.Names[b]))
	})

	var pairs [][]uint64
	cells := make([][]byte, len(columns))
	for _, line := range lines.Rows {
		if patient, counts := patientOf[line.Patient]; counts {
			for i, at := range columns {
				cells[i] = bytes.TrimSpace(line.Cells[at])
			}
			digest := key.Draw("row of a cohort", disclosure.Patient(cells))
			pairs = append(pairs, []uint64{binary.BigEndian.Uint64(digest[:]), patient})
		}
	}
	slices.SortFunc(pairs, slices.Compare)
	return members{hashes: slices.Concat(slices.CompactFunc(pairs, slices.Equal)...)}, nil
}

// countRenamed counts those rows of a table that belong to no earlier cohort by their identifiers, but do by their other cells. It
// returns 0 if chance explains them.
func (c *census) countRenamed(rows members, cohort int) (renamed int, err error) {
	later := rowsOf(rows, func(patient uint64) bool { return !c.isBefore(patient, cohort) })
	for snapshot := range c.snapshots { // one at a time, since each may have the same rows under pseudonyms of its own
		earlier, _, err := rowList.read(c.home, snapshot)
		if err != nil {
			return 0, err
		}
		renamed = max(renamed, countShared(rowsOf(earlier, func(patient uint64) bool { return c.isBefore(patient, cohort) }), later))
	}
	return renamed, nil
}

// rowsOf returns the hashes of some patients' rows, from a rowList.
func rowsOf(list members, has func(patient uint64) bool) (rows []uint64) {
	for pair := range slices.Chunk(list.hashes, 2) {
		if has(pair[len(pair)-1]) {
			rows = append(rows, pair[0])
		}
	}
	return rows
}

// countShared counts the rows that are unique in each of two tables, and in both. It returns 0 if chance explains them.
//
// Take the rows that occur exactly twice in the tables together. Among different people, one lies in each table with the probability
// 2p(1−p), where p is the first table's share of all rows, so the number of such pairs is about binomial.
func countShared(first, second []uint64) (shared int) {
	if len(first) == 0 || len(second) == 0 {
		return 0
	}
	occurrences := map[uint64][2]int{}
	for i, rows := range [][]uint64{first, second} {
		for _, row := range rows {
			n := occurrences[row]
			n[i]++
			occurrences[row] = n
		}
	}

	within := 0
	for _, n := range occurrences {
		switch n {
		case [2]int{1, 1}:
			shared++
		case [2]int{2, 0}, [2]int{0, 2}:
			within++
		}
	}
	p := float64(len(first)) / float64(len(first)+len(second))
	if shared == 0 || mathext.RegIncBeta(float64(shared), float64(within+1), 2*p*(1-p)) > byChance { // the binomial's upper tail
		return 0
	}
	return shared
}
