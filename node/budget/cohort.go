package budget

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"consilium/internal/base/words"
	"consilium/model/table"
	"consilium/node/record"
	"consilium/node/tables"
)

// A patient belongs to one cohort for good: to the one that was declared with a table that has the patient, or else to the latest of those
// that were charged when a study first used the patient. Each charge names the cohorts of all patients in its study, so a cohort's
// charges bound what any of its patients has paid.

// Patients says whom a study uses. The zero value stands for any patient of the home.
type Patients struct {
	Snapshot string // the hash of their table
	Cohorts  []int  // whose budgets the study spends

	kept map[uint64]bool // by number in [table.Table.Subjects]; nil if nobody is left out
}

// PatientsOf returns whom a private study may use of a table. dir is the study's folder.
func PatientsOf(ctx context.Context, home, dir string, t tables.Table) (Patients, error) {
	l, err := readLedger(home)
	if err != nil || l.cohorts == 1 {
		return Patients{Snapshot: t.Hash, Cohorts: []int{1}}, err
	}

	hash, errHash := hashIn(dir)
	mapping, errMapping := t.Mapping()
	c, errCensus := l.census()
	if err := errors.Join(errHash, errMapping, errCensus); err != nil {
		return Patients{}, err
	}
	m, bySubject, err := identify(ctx, home, mapping)
	if err != nil {
		return Patients{}, err
	}

	p := Patients{Snapshot: t.Hash, Cohorts: l.chargedCohorts(hash, t.Hash)}
	if p.Cohorts == nil {
		p.Cohorts = c.place(m, l.allCohorts())
	}
	if p.Cohorts[0] == 1 && len(m.hashes) == 0 {
		return p, nil
	}

	p.kept = map[uint64]bool{}
	isWhole := p.Cohorts[0] == 1 // a row without an identifier may be anybody's, so it needs all cohorts
	for subject, hash := range bySubject {
		cohort, isKnown := c.cohortOf[hash]
		p.kept[subject] = !isKnown || slices.Contains(p.Cohorts, cohort)
		isWhole = isWhole && p.kept[subject]
	}
	if isWhole {
		p.kept = nil
	}
	return p, nil
}

// Select returns a table without the patients who have returned from a cohort that the study does not charge.
func (p Patients) Select(t *table.Table) *table.Table {
	if p.kept == nil {
		return t
	}
	return t.Select(func(row int) bool { return t.Subjects != nil && p.kept[t.Subjects[row]] })
}

// chargedCohorts returns the cohorts that a study has been charged to on a snapshot, or nil. It keeps them, and so its rows, to its end.
func (l *ledger) chargedCohorts(hash, snapshot string) []int {
	for _, e := range slices.Backward(l.linesOf(hash)) {
		if e.Table == snapshot && e.Reason != afterRestore {
			return e.Cohorts
		}
	}
	return nil
}

// cohortsOf returns the cohorts whose budgets a study on a snapshot spends. hash is "" for a future study.
func (l *ledger) cohortsOf(hash, snapshot string) ([]int, error) {
	if charged := l.chargedCohorts(hash, snapshot); charged != nil {
		return charged, nil
	}
	if l.cohorts == 1 {
		return l.allCohorts(), nil
	}

	c, errCensus := l.census()
	m, _, errMembers := readMembers(l.home, snapshot)
	if err := errors.Join(errCensus, errMembers); err != nil {
		return nil, err
	}
	return c.place(m, l.allCohorts()), nil
}

// census has the patients of all cohorts, by their hashes.
type census struct {
	cohortOf  map[uint64]int
	returning map[int]map[uint64]bool // by cohort: the patients of earlier ones who were in its declared table

	hasGaps bool // since the last declaration, a study was charged whose patients are unknown
}

// census replays the ledger.
func (l *ledger) census() (*census, error) {
	c := &census{cohortOf: map[uint64]int{}, returning: map[int]map[uint64]bool{}}
	tablesRead := map[string]members{}
	enrol := func(snapshot string, cohort int) (members, error) {
		m, isRead := tablesRead[snapshot]
		if isRead {
			return m, nil
		}
		m, found, err := readMembers(l.home, snapshot)
		// The charges of releases up to 0.17.0, which are all in the first cohort, kept no hashes.
		if err == nil && !found && snapshot != "" && cohort > 1 {
			err = fmt.Errorf("%s is missing, so returning patients cannot be recognised: restore the home from a backup",
				filepath.Join(l.home, membersFolder, snapshot))
		}
		tablesRead[snapshot] = m
		c.add(m, cohort)
		return m, err
	}

	for _, e := range l.lines {
		var err error
		switch {
		case e.Kind == record.Cohort:
			err = c.addDeclared(e, enrol)
		case e.Reason == afterRestore:
			c.hasGaps = true
		default:
			var m members
			m, err = enrol(e.Table, slices.Max(e.Cohorts))
			c.hasGaps = c.hasGaps || len(m.hashes) == 0
		}
		if err != nil {
			return nil, err
		}
	}
	return c, nil
}

// addDeclared replays a declaration.
func (c *census) addDeclared(e record.Event, enrol func(snapshot string, cohort int) (members, error)) error {
	cohort := len(c.returning) + 2
	_, errBefore := enrol(e.Before, cohort-1)
	m, err := enrol(e.Table, cohort)

	c.hasGaps = false
	c.returning[cohort] = map[uint64]bool{}
	for _, hash := range m.hashes {
		if c.cohortOf[hash] != cohort {
			c.returning[cohort][hash] = true
		}
	}
	return errors.Join(errBefore, err)
}

// add puts the patients who have no cohort into one.
func (c *census) add(m members, cohort int) {
	for _, hash := range m.hashes {
		if c.cohortOf[hash] == 0 {
			c.cohortOf[hash] = cohort
		}
	}
}

// place returns the cohorts whose charges a table carries.
func (c *census) place(m members, all []int) []int {
	overlap := map[int]int{}
	for _, hash := range m.hashes {
		if cohort := c.cohortOf[hash]; cohort > 0 {
			overlap[cohort]++
		}
	}
	cohorts := slices.Sorted(maps.Keys(overlap))
	if len(cohorts) == 0 { // the patients may only have other identifiers
		return all
	}

	// A declared table, and a later export of it, leave out those who had returned at the declaration.
	latest := cohorts[len(cohorts)-1]
	isOutsider := func(hash uint64) bool {
		cohort := c.cohortOf[hash]
		return cohort > 0 && cohort != latest && !c.returning[latest][hash]
	}
	if latest > 1 && !c.mostReturn(m, latest) && !slices.ContainsFunc(m.hashes, isOutsider) {
		return []int{latest}
	}

	if m.unnamed > 0 {
		return all
	}
	return cohorts
}

// countReturning counts a table's patients who belong to a cohort before this one, or may do so for lack of an identifier.
func (c *census) countReturning(m members, cohort int) int {
	count := m.unnamed
	for _, hash := range m.hashes {
		if own := c.cohortOf[hash]; own > 0 && own < cohort {
			count++
		}
	}
	return count
}

func (c *census) mostReturn(m members, cohort int) bool {
	return 2*c.countReturning(m, cohort) > len(m.hashes)+m.unnamed
}

// Declaration is a new cohort that [Admit] has accepted.
type Declaration struct {
	Cohort    int `json:"number"`
	Patients  int `json:"new_patients"`
	Returning int `json:"returning_patients"` // or without an identifier; private studies leave them out

	home   string
	before string // the snapshot that stands for earlier patients who are unknown, or ""
}

const nameIdentifiers = `name their column by patient = "…" in table.toml`

// Admit checks that a table, which is about to be imported, has new patients. [Declaration.Record] then gives them their budget.
func Admit(ctx context.Context, home string, export *table.Mapping) (*Declaration, error) {
	l, err := verifyLedger(home)
	if err != nil {
		return nil, err
	}
	m, _, errMembers := identify(ctx, home, export)
	c, errCensus := l.census()
	if err := errors.Join(errMembers, errCensus); err != nil {
		return nil, err
	}
	if len(m.hashes) == 0 {
		return nil, errors.New("--new-patients needs the patients' identifiers, and this table has none: " + nameIdentifiers)
	}

	// Where the ledger does not show who the earlier patients were, the current table stands for them.
	d := &Declaration{Cohort: l.cohorts + 1, home: home}
	if current, found := tables.Latest(home); c.hasGaps || found && len(c.cohortOf) == 0 {
		before, err := keepMembers(home, current.Hash)
		if err != nil {
			return nil, err
		}
		if len(before.hashes) == 0 {
			return nil, errors.New("--new-patients needs the identifiers of the earlier patients too, and the current table has none: " +
				nameIdentifiers + ", and import the earlier table again first")
		}
		d.before = current.Hash
		c.add(before, l.cohorts)
	}

	d.Returning = c.countReturning(m, d.Cohort)
	d.Patients = len(m.hashes) + m.unnamed - d.Returning
	if c.mostReturn(m, d.Cohort) {
		return nil, fmt.Errorf("--new-patients is refused, since %s of the table's %s were in an earlier one, or have no identifier: export "+
			"only the new patients, or import the table without that flag", words.Thousands(d.Returning),
			words.Count(d.Returning+d.Patients, "patient"))
	}
	return d, nil
}

// Record declares the cohort, once its table has become a snapshot.
func (d *Declaration) Record(snapshot, person string) error {
	l, err := readLedger(d.home)
	if err != nil {
		return err
	}

	// The charged snapshots of earlier releases have no hashes yet.
	snapshots := []string{snapshot}
	for _, e := range l.lines {
		snapshots = words.Add(snapshots, e.Table)
	}
	for _, hash := range snapshots {
		if _, err := keepMembers(d.home, hash); err != nil {
			return err
		}
	}

	return write(d.home, record.Event{
		Kind:    record.Cohort,
		Person:  person,
		Table:   snapshot,
		Before:  d.before,
		Cohorts: []int{l.cohorts + 1},
		Counts:  &record.Counts{Patients: d.Patients + d.Returning, Used: d.Patients},
	})
}
