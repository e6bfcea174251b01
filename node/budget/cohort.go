package budget

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"consilium/internal/base/words"
	"consilium/model/table"
	"consilium/node/policy"
	"consilium/node/record"
	"consilium/node/store"
	"consilium/node/tables"
)

// A patient belongs to one cohort for good: to the one that was declared with a table that has the patient, or else to the latest at the
// time when a study first had the patient in its table. Each charge names the cohorts of all patients in its study, so a cohort's
// charges bound what any of its patients has paid.
//
// ε covers a table as it was selected. So whether a study uses a patient depends only on that patient's identifier, and on what people
// have decided: the declarations, and the policy. The other patients bear only on which budgets must cover the study.

// Patients says whom a study uses. The zero value stands for any patient of the home.
type Patients struct {
	Snapshot string // the hash of their table
	Cohorts  []int  // whose budgets the study spends

	from     int             // the earliest cohort that it uses
	declared string          // the table with which the latest of Cohorts was declared
	kept     map[uint64]bool // by number in [table.Table.Subjects]; nil if nobody is left out
}

var errNoNewPatients = errors.New("since `data add --new-patients`, private studies leave out the earlier patients, and this table has " +
	"no others: import the new patients again, or write budget.all_cohorts = true in " + policy.File + " to spend the budgets of all")

// PatientsOf returns whom a private study may use of a table. dir is the study's folder.
func PatientsOf(ctx context.Context, home, dir string, t tables.Table) (Patients, error) {
	l, err := readLedger(home)
	if err != nil || l.cohorts == 1 {
		return Patients{Snapshot: t.Hash, Cohorts: []int{1}, from: 1}, err
	}

	hash, errHash := hashIn(dir)
	mapping, errMapping := t.Mapping()
	c, errCensus := l.census(members{})
	if err := errors.Join(errHash, errMapping, errCensus); err != nil {
		return Patients{}, err
	}
	p, err := l.place(ctx, hash, Patients{Snapshot: t.Hash}, mapping)
	if err != nil {
		return p, err
	}
	p.declared = l.declared[slices.Max(p.Cohorts)-1]
	if p.from == 1 { // a row without an identifier may be anybody's, so it needs all cohorts
		return p, nil
	}
	m, bySubject, err := identify(ctx, home, mapping)
	if err != nil || len(m.hashes)+m.unnamed == 0 { // the table has no such column, and carries all charges
		return p, err
	}

	p.kept = map[uint64]bool{}
	for subject, hash := range bySubject {
		if !c.isBefore(hash, p.from) {
			p.kept[subject] = true
		}
	}
	if len(p.kept) == 0 {
		return Patients{}, errNoNewPatients
	}
	return p, nil
}

// Select returns a table without the patients who have returned from an earlier cohort.
func (p Patients) Select(t *table.Table) *table.Table {
	if p.kept == nil {
		return t
	}
	return t.Select(func(row int) bool { return t.Subjects != nil && p.kept[t.Subjects[row]] })
}

// place decides which cohorts a study on the snapshot of p spends, and which it uses unless p says so. hash is "" for a future study.
// A study that has been charged keeps its cohorts, and so its rows, to its end. mapping reads a table that is only checked, of which
// the home has no copy; it may be nil.
func (l *ledger) place(ctx context.Context, hash string, p Patients, mapping *table.Mapping) (Patients, error) {
	for _, e := range slices.Backward(l.linesOf(hash)) {
		if e.Table == p.Snapshot && e.Cohorts != nil && e.Charge != recalledForGood {
			return Patients{Snapshot: p.Snapshot, Cohorts: e.Cohorts, from: cmp.Or(e.From, e.Cohorts[0])}, nil
		}
	}

	rules, err := policy.Of(l.home)
	if err != nil {
		return Patients{}, err
	}
	if rules.Budget.AllCohorts {
		p.from = cmp.Or(p.from, 1)
	}
	p.from = cmp.Or(p.from, l.cohorts)
	p.Cohorts = l.allCohorts()
	if p.from == 1 {
		return p, nil
	}

	c, errCensus := l.census(members{})
	m, found, errMembers := identifierList.read(l.home, p.Snapshot)
	rows, _, errRows := rowList.read(l.home, p.Snapshot)
	if !found && mapping != nil {
		m, errMembers = identifierList.derive(ctx, l.home, mapping)
		rows, errRows = rowList.derive(ctx, l.home, mapping)
	}
	if err := errors.Join(errCensus, errMembers, errRows); err != nil {
		return Patients{}, err
	}
	renamed, err := c.countRenamed(rows, p.from)

	// A table in which nobody of these cohorts is known may have the earlier patients under other identifiers, too.
	if renamed == 0 && slices.ContainsFunc(m.hashes, func(hash uint64) bool { return c.cohortOf[hash] >= p.from }) {
		p.Cohorts = p.Cohorts[p.from-1:]
	}
	return p, err
}

// census has the patients of all cohorts, by their hashes.
type census struct {
	home      string
	cohortOf  map[uint64]int
	snapshots map[string]members // that were charged or declared
	payers    map[string][]int   // the cohorts that pay for each recalled study whose mark has matched, by its hash

	hasGaps bool     // since the last declaration, a study was charged whose patients are unknown
	unknown []string // the hashes of the recalled studies among those
}

// census replays the ledger. A recalled study takes the place that it had before the restore: after the declaration of its cohort. next
// has the patients of a declaration that is about to be made, if any.
func (l *ledger) census(next members) (*census, error) {
	origins, err := l.origins()
	origins = slices.DeleteFunc(origins, func(o origin) bool { return o.snapshot == "" })
	for i, o := range origins {
		if err == nil && o.cohort == 0 {
			origins[i].cohort, err = l.guessCohort(o.snapshot, next)
		}
	}

	c := &census{home: l.home, cohortOf: map[uint64]int{}, snapshots: map[string]members{}, payers: map[string][]int{}}
	if err := cmp.Or(err, c.enrolRecalled(origins, 1)); err != nil {
		return nil, err
	}
	for _, e := range l.lines {
		switch {
		case e.Kind == record.Cohort:
			cohort := slices.Max(e.Cohorts)
			err = errors.Join(c.closeGaps(e, cohort), c.enrol(e.Table, cohort), c.enrolRecalled(origins, cohort))
		case e.Cohorts != nil:
			err = c.enrolCharged(e.Table, slices.Max(e.Cohorts))
		}
		if err != nil {
			return nil, err
		}
	}
	return c, nil
}

// closeGaps enrols the table that stands for unknown patients before the declaration of a cohort. A restored home may learn of such
// patients only later. If it then has no such table, nobody can tell who has returned, so the cohort pays for their studies too.
func (c *census) closeGaps(declaration record.Event, cohort int) error {
	before := declaration.Before
	if len(c.unknown) > 0 {
		before = cmp.Or(before, declaration.Previous)
	}
	err := c.enrol(before, cohort-1)

	if len(c.snapshots[before].hashes) > 0 {
		c.unknown = nil
	}
	for _, study := range c.unknown {
		c.payers[study] = append(c.payers[study], cohort)
	}
	c.hasGaps = len(c.unknown) > 0
	return err
}

// enrolRecalled enrols the patients of the recalled studies that began in a cohort, and finds their payers.
func (c *census) enrolRecalled(origins []origin, cohort int) error {
	for _, o := range origins {
		if o.cohort != cohort {
			continue
		}
		if err := c.enrolCharged(o.snapshot, cohort); err != nil {
			return err
		}

		payers := []int{cohort}
		for _, hash := range c.snapshots[o.snapshot].hashes {
			if own := c.cohortOf[hash]; !slices.Contains(payers, own) {
				payers = append(payers, own)
			}
		}
		c.payers[o.hash] = payers
		if len(c.snapshots[o.snapshot].hashes) == 0 {
			c.unknown = append(c.unknown, o.hash)
		}
	}
	return nil
}

// enrolCharged is enrol for the snapshot of a study.
func (c *census) enrolCharged(snapshot string, cohort int) error {
	err := c.enrol(snapshot, cohort)
	c.hasGaps = c.hasGaps || len(c.snapshots[snapshot].hashes) == 0
	return err
}

// enrol puts those patients of a snapshot who have no cohort into one.
func (c *census) enrol(snapshot string, cohort int) error {
	if _, isRead := c.snapshots[snapshot]; isRead {
		return nil
	}
	m, found, err := identifierList.read(c.home, snapshot)
	// The charges of releases up to 0.17.0, which are all in the first cohort, kept no hashes.
	if err == nil && !found && snapshot != "" && cohort > 1 {
		err = fmt.Errorf("%s is missing, so returning patients cannot be recognised: restore the home from a backup",
			filepath.Join(c.home, membersFolder, snapshot))
	}

	c.snapshots[snapshot] = m
	for _, hash := range m.hashes {
		c.cohortOf[hash] = cmp.Or(c.cohortOf[hash], cohort)
	}
	return err
}

// isBefore reports whether a patient belongs to a cohort before this one.
func (c *census) isBefore(hash uint64, cohort int) bool {
	own, isKnown := c.cohortOf[hash]
	return isKnown && own < cohort
}

// Declaration is a new cohort that [Admit] has accepted.
type Declaration struct {
	Cohort    int `json:"number"`
	Patients  int `json:"new_patients"`
	Returning int `json:"returning_patients"` // or without an identifier; private studies leave them out

	Unmatched Unmatched `json:"also_pays_for,omitempty"` // set by Record

	home     string
	before   string // the snapshot that stands for earlier patients who are unknown, or ""
	previous string // in a restored home, the current one
}

const nameIdentifiers = `name their column by patient = "…" in table.toml`

// Admit checks that a table, which is about to be imported, has new patients. [Declaration.Record] then gives them their budget.
func Admit(ctx context.Context, home string, export *table.Mapping) (*Declaration, error) {
	l, err := verifyLedger(home)
	if err != nil {
		return nil, err
	}
	m, _, errMembers := identify(ctx, home, export)
	c, errCensus := l.census(m)
	if err := errors.Join(errMembers, errCensus); err != nil {
		return nil, err
	}
	if len(m.hashes) == 0 {
		return nil, errors.New("--new-patients needs the patients' identifiers, and this table has none: " + nameIdentifiers)
	}

	// Where the ledger does not show who the earlier patients were, the current table stands for them.
	d := &Declaration{Cohort: l.cohorts + 1, home: home}
	current, found := tables.Latest(home)
	if l.wasRestored {
		d.previous = current.Hash
	}
	if c.hasGaps || found && len(c.cohortOf) == 0 {
		before, err := identifierList.keep(home, current.Hash)
		if err != nil {
			return nil, err
		}
		if len(before.hashes) == 0 {
			return nil, errors.New("--new-patients needs the identifiers of the earlier patients too, and the current table has none: " +
				nameIdentifiers + ", and import the earlier table again first")
		}
		d.before = current.Hash
		if err := c.enrol(d.before, l.cohorts); err != nil {
			return nil, err
		}
	}

	d.Returning = m.unnamed
	for _, hash := range m.hashes {
		if c.isBefore(hash, d.Cohort) {
			d.Returning++
		}
	}
	d.Patients = len(m.hashes) + m.unnamed - d.Returning
	if d.Returning > d.Patients {
		advice := "export only the new patients, or import the table without that flag"
		if isRestored, _ := store.IsRestored(home); isRestored && d.before != "" {
			advice += ". If it was accepted before the restore, repeat it once the node has caught up"
		}
		return nil, fmt.Errorf("--new-patients is refused, since %s of the table's %s were in an earlier one, or have no identifier: %s",
			words.Thousands(d.Returning), words.Count(d.Returning+d.Patients, "patient"), advice)
	}

	rows, err := hashRows(ctx, home, export)
	if err != nil {
		return nil, err
	}
	renamed, err := c.countRenamed(rows, d.Cohort)
	if err != nil {
		return nil, err
	}
	if renamed > 0 {
		return nil, fmt.Errorf("--new-patients is refused, since %s of the table's rows were in an earlier one under other identifiers: "+
			"let the export keep each patient's identifier, or export only the new patients", words.Thousands(renamed))
	}
	return d, nil
}

// Record declares the cohort, once its table has become a snapshot.
func (d *Declaration) Record(snapshot, person string) error {
	l, err := readLedger(d.home)
	if err != nil {
		return err
	}
	if d.Unmatched, err = l.unmatched(); err != nil {
		return err
	}

	snapshots := []string{snapshot, d.before, d.previous}
	for _, e := range l.lines {
		snapshots = words.Add(snapshots, e.Table)
	}
	for _, hash := range snapshots {
		if err := keepHashes(d.home, hash); err != nil {
			return err
		}
	}

	return write(d.home, record.Event{
		Kind:     record.Cohort,
		Person:   person,
		Table:    snapshot,
		Before:   d.before,
		Previous: d.previous,
		Cohorts:  []int{l.cohorts + 1},
		Counts:   &record.Counts{Patients: d.Patients + d.Returning, Used: d.Patients},
	})
}
