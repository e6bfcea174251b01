package daemon

import (
	"fmt"
	"slices"
	"time"

	"consilium/internal/test/drawn"
	"consilium/model/privacy"
	"consilium/model/table"
	"consilium/node/budget"
	"consilium/node/tables"
)

// The smallest world has patients for so many cohorts that share nobody.
const (
	cohortSize = 130
	maxCohorts = 4
)

// cohorts is the history of a hospital whose tables have identifiers, and whose operator repeats the imports that a restore has erased.
type cohorts struct {
	imports  []cohortImport
	done     int         // of these, the home has so many
	declared []time.Time // also when that was repeated
}

type cohortImport struct {
	cohort   int // from 0
	patients int
	isNew    bool
}

// openCohortEpisode begins a private study that a restore will erase, with some of the imports before it.
func (s *schedule) openCohortEpisode(h *hospital) {
	h.cohorts = &cohorts{}
	s.refreshTable(h)
	s.backUp(h)
	for range s.random.IntN(4) {
		pick(s.random, []action{(*schedule).declareCohort, (*schedule).declareCohort, (*schedule).growCohort})(s, h)
	}

	// A drawn private study often has no patients.
	s.proposeKind(pick(s.random, s.present()), pick(s.random, []draft{questionsKind, adaptiveKind}).with(draft{"privacy.epsilon": "1.0"}))
	s.pass(time.Second << s.random.IntN(4))
}

func (s *schedule) declareCohort(h *hospital) {
	if h.cohorts != nil {
		s.addImport(h, cohortImport{patients: 80, isNew: true})
	}
}

func (s *schedule) growCohort(h *hospital) { s.addImport(h, cohortImport{patients: 100}) }

// addImport makes an import of the latest cohort or of the next, once the earlier ones have been repeated.
func (s *schedule) addImport(h *hospital, next cohortImport) {
	c := h.cohorts
	if len(c.imports) > 0 {
		next.cohort = c.imports[len(c.imports)-1].cohort
	}
	if next.isNew {
		next.cohort++
	}
	if next.cohort < maxCohorts {
		c.imports = append(c.imports, next)
		s.repeatImports(h)
	}
}

// forgetImports follows a restore. The operator repeats the imports before the node starts, or at some later event, or in the end.
func (s *schedule) forgetImports(h *hospital) {
	if h.cohorts == nil {
		return
	}
	h.cohorts.done = h.backup.imports
	if s.random.IntN(2) == 0 {
		s.repeatImports(h)
	}
}

// repeatImports makes the imports that a home lacks. One that fails, as on a full disk, is made again when the faults have ended.
func (s *schedule) repeatImports(h *hospital) {
	for c := h.cohorts; c != nil && c.done < len(c.imports); c.done++ {
		h.noteImport()
		err := s.importCohort(h, c.imports[c.done])
		if s.log(h, fmt.Sprintf("imports %+v", c.imports[c.done]), err); err != nil {
			return
		}
	}
}

func (s *schedule) importCohort(h *hospital, i cohortImport) error {
	e, text := s.drawExport(h, i.cohort, i.patients)
	source := tables.Import{File: s.desk.put("table.csv", text)}
	var declaration *budget.Declaration
	if i.isNew {
		source.Admit = func(m *table.Mapping) (err error) {
			declaration, err = budget.Admit(s.t.Context(), h.dir, m)
			return err
		}
	}

	added, err := source.Add(s.t.Context(), h.dir)
	if err != nil {
		return err
	}
	e.hash = added.Table.Hash
	h.useTable(e)
	if declaration == nil {
		return nil
	}
	h.cohorts.declared = append(h.cohorts.declared, time.Now())
	return declaration.Record(e.hash, "Ada")
}

// withIdentifiers returns a world with a further column, which identifies its patients.
func withIdentifiers(w drawn.World) *drawn.World {
	ids := &drawn.Column{Header: "patient_id", Role: drawn.Other}
	for row := range w.Columns[0].Values {
		ids.Levels = append(ids.Levels, fmt.Sprint("p", row))
		ids.Values = append(ids.Values, float64(row))
	}
	w.Columns = append(slices.Clip(w.Columns), ids)
	return &w
}

// auditCohort checks the budget of a hospital's current patients, once its imports have been repeated. It has to count every study of
// theirs, or they could exceed it, and no study of other patients.
func (s *schedule) auditCohort(h *hospital) error {
	c := h.cohorts
	if c == nil {
		return nil
	}
	if s.repeatImports(h); c.done < len(c.imports) {
		return fmt.Errorf("%s cannot repeat its imports", h.name)
	}

	current := h.tables[len(h.tables)-1].cohort
	least := make([][]privacy.Charge, maxCohorts)
	var most []privacy.Charge
	s.ledger.update(func() {
		for _, f := range s.ledger.studies {
			b := f.billOf(h)
			if b.most == (privacy.Charge{}) {
				continue
			}

			own := f.parts[h.name]
			at := slices.IndexFunc(h.tables, func(e export) bool { return e.hash == own.snapshot })
			if at >= 0 {
				least[h.tables[at].cohort] = append(least[h.tables[at].cohort], b.least)
			}
			// Without a snapshot a study has no binding. One that a declaration overtakes is charged to both cohorts.
			if at < 0 || h.tables[at].cohort == current || slices.ContainsFunc(c.declared, f.wasStartingAt(own)) {
				most = append(most, b.most)
			}
		}
	})

	balance, err := budget.ReadBalance(h.dir)
	if err != nil {
		return err
	}
	epsilon := func(charges []privacy.Charge) float64 { return privacy.Epsilon(totalRho(charges), budget.Delta) }
	for cohort, charges := range least {
		if !(epsilon(charges) <= budget.Epsilon) {
			return fmt.Errorf("cohort %d of %s has been in studies of epsilon = %g", cohort, h.name, epsilon(charges))
		}
	}
	const digits = 1e-4
	if !(balance.Spent >= epsilon(least[current])-digits && balance.Spent <= epsilon(most)+digits) {
		return fmt.Errorf("cohort %d of %s has spent epsilon = %g, want %g to %g", current, h.name, balance.Spent, epsilon(least[current]),
			epsilon(most))
	}
	return nil
}

// wasStartingAt returns whether a time lies between a study's proposal and a hospital's first deal.
func (f *facts) wasStartingAt(own *part) func(time.Time) bool {
	return func(at time.Time) bool {
		for _, dealt := range own.dealt {
			if dealt.Before(at) {
				return false
			}
		}
		return !at.Before(f.Proposal.Time)
	}
}
