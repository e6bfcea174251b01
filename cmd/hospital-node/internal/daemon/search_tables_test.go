package daemon

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"consilium/internal/test/drawn"
	"consilium/model/nnetcall"
	"consilium/model/outcome"
	"consilium/node/tables"
)

// worldTraits has the groups from each of which a federation draws one trait. They change what is trained and who is counted, and need no
// table.toml. Odd names and cells are left to the search over drawn tables, whose episodes cost far less.
var worldTraits = [][]string{
	{"count", "flag", "skewed", "rare-level", "rare-stage", "own-level"},
	{"event-words", "event-words", "classes", "quantity"},
	{"gaps", "many-gaps", "gap NA"},
	{"outcome-gaps", "outcome-gaps", "reversed", "quoted", "tabs"},
}

// drawnDictionary is the file with a world's variables, which only the studies of --outcome use.
const drawnDictionary = "drawn.toml"

// drawWorld returns patients who also fit the fixed dictionary of the other studies.
func drawWorld(seed uint64) *drawn.World {
	random := rand.New(rand.NewPCG(seed, 1))
	var traits []string
	for _, group := range worldTraits {
		traits = append(traits, pick(random, group))
	}
	w := drawn.Build(seed, traits)

	back := &drawn.Column{Header: "back", Role: drawn.Other, Levels: []string{"no", "yes"}}
	ages := w.Columns[0].Values
	for row, age := range ages {
		ages[row] = min(max(age, 18), 110)
		back.Values = append(back.Values, float64(row%2))
	}
	w.Columns = append(w.Columns, back)
	return w
}

func writeDictionary(w *drawn.World) []byte {
	text := []byte("[variable]\n")
	for _, c := range slices.Concat(w.Having(drawn.Input), w.Having(drawn.Outcome)) {
		if c.Levels != nil {
			text = fmt.Appendf(text, "%s = { levels = ['%s'] }\n", c.Header, strings.Join(c.Levels, "', '"))
			continue
		}

		known := slices.DeleteFunc(slices.Clone(c.Values), math.IsNaN)
		text = fmt.Appendf(text, "%s = { range = [%.0f, %.0f] }\n", c.Header, slices.Min(known)-1, slices.Max(known)+1)
	}
	return text
}

// drawOutcomeKind returns the study that --outcome writes for the world, now and then with --privacy or with a short --model mlp.
func (s *schedule) drawOutcomeKind() draft {
	kind := draft{"dictionary": "'" + drawnDictionary + "'"}
	r := outcome.Request{Term: s.world.Term()}
	for _, c := range s.world.Having(drawn.Input) {
		r.Inputs = append(r.Inputs, c.Header)
	}

	switch s.random.IntN(5) {
	case 0:
		r.IsPrivate = true
		kind["privacy.epsilon"] = "2.0"
	case 1:
		r.HasHiddenLayer = true
		r.Options = []nnetcall.Option{{Name: "rounds", Value: fmt.Sprint(trainingRounds)}}
	}
	kind["analysis"] = "{Q = '" + outcome.Write(r).Text + "'}"
	return kind
}

// export is the truth about a table that a hospital has imported.
type export struct {
	hash     string
	rows     int
	cohort   int            // from 0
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
	patients := 80 + 20*len(s.ledger.studies)
	if h.cohorts != nil {
		s.addImport(h, cohortImport{patients: min(patients, cohortSize)})
		return
	}
	h.noteImport()
	s.log(h, fmt.Sprint("imports ", patients, " patients"), s.importTable(h, patients))
}

func (h *hospital) noteImport() {
	h.imported = time.Now()
	h.hasOtherTable = h.hasOtherTable || h.wasRestored() && h.hasExcuse
}

// importTable imports some of the world's patients, in the style of one of its sites. A federation can have more hospitals than the world
// has sites, so their patients overlap.
func (s *schedule) importTable(h *hospital, patients int) error {
	e, text := s.drawExport(h, 0, patients)
	added, err := tables.Add(s.t.Context(), h.dir, s.desk.put("table.csv", text))
	if err == nil {
		e.hash = added.Table.Hash
		h.useTable(e)
	}
	return err
}

// drawExport returns the first patients of one of a hospital's cohorts.
func (s *schedule) drawExport(h *hospital, cohort, patients int) (e export, text []byte) {
	const stagger = 97
	ages := s.world.Columns[0].Values
	e = export{rows: min(patients, len(ages)), cohort: cohort, selected: map[string]int{}}

	var rows []int
	for i := range e.rows {
		row := (stagger*hostOf(h.name) + cohortSize*cohort + i) % len(ages)
		rows = append(rows, row)
		if ages[row] >= 55 {
			e.selected[subsetQuestion]++
		}
		if !slices.ContainsFunc(s.world.Having(drawn.Outcome), func(c *drawn.Column) bool { return math.IsNaN(c.Values[row]) }) {
			e.selected[drawnDictionary]++
		}
	}

	world := s.world
	if h.cohorts != nil {
		world = withIdentifiers(*world)
	}
	return e, world.Export(hostOf(h.name)%drawn.Hospitals, rows)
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

func (f *facts) isOutcome() bool { return strings.Contains(f.text, drawnDictionary) }
