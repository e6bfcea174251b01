package daemon

import (
	"fmt"
	"strings"
	"time"

	"consilium/internal/node/snapshot"
)

// export is the truth about a table that a hospital has imported.
type export struct {
	hash     string
	rows     int
	selected map[string]int // the rows that a study uses if its file contains the key; any other uses all

	since time.Time // when it became the one that studies read
}

// countUsed returns the number of patients that a study uses.
func (e *export) countUsed(f *facts) int {
	for selection, rows := range e.selected {
		if strings.Contains(f.text, selection) {
			return rows
		}
	}
	return e.rows
}

// refreshTable imports an export with further patients.
func (s *schedule) refreshTable(h *hospital) {
	h.imported = time.Now()
	h.hasOtherTable = h.hasOtherTable || h.wasRestored() && h.hasExcuse
	patients := 80 + 20*len(s.ledger.studies)
	s.log(h, fmt.Sprint("imports ", patients, " patients"), s.importTable(h, patients))
}

func (s *schedule) importTable(h *hospital, patients int) error {
	if err := h.addTable(hostOf(h.name), patients); err != nil {
		return err
	}
	current, _ := snapshot.Current(h.dir)
	e := export{hash: current.Hash, rows: patients, selected: map[string]int{}}
	for i := range patients {
		if 30+(7*i+hostOf(h.name))%55 >= 40 {
			e.selected[subsetQuestion]++
		}
	}
	h.useTable(e)
	return nil
}

func (h *hospital) useTable(e export) {
	e.since = time.Now()
	h.tables = append(h.tables, e)
}

// tableBetween returns the table with a hash if studies would have read it at some time in a period, and otherwise nil.
func (h *hospital) tableBetween(hash string, from, to time.Time) *export {
	for i, e := range h.tables {
		current := period{e.since, time.Now()}
		if i+1 < len(h.tables) {
			current.to = h.tables[i+1].since
		}
		if e.hash == hash && current.overlaps(period{from, to}) {
			return &e
		}
	}
	return nil
}

func (f *facts) isOutcome() bool { return strings.Contains(f.text, "simplify") }
