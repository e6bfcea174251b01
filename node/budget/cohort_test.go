package budget

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
	"consilium/node/policy"
	"consilium/node/record"
	"consilium/node/tables"
)

// numbers returns the identifiers from first up to end, in a format.
func numbers(format string, first, end int) (ids []string) {
	for i := first; i < end; i++ {
		ids = append(ids, fmt.Sprintf(format, i))
	}
	return ids
}

var (
	firstYear  = numbers("%d", 1000, 1040)
	secondYear = numbers("%d", 2000, 2040)
	thirdYear  = numbers("%d", 3000, 3040)
)

// load imports a table whose first column has these values, and declares a cohort if isNew.
func (h testHome) load(column string, ids []string, isNew bool) (d *Declaration, err error) {
	text := column + ",age\n"
	for _, id := range ids {
		text += fmt.Sprintf("%s,%d\n", id, 30+crc32.ChecksumIEEE([]byte(id))%50)
	}
	return h.loadText(text, isNew)
}

func (h testHome) loadText(text string, isNew bool) (d *Declaration, err error) {
	source := tables.Import{File: filepath.Join(h.t.TempDir(), fmt.Sprintf("export-%d.csv", len(text)))}
	require.NoError(h.t, os.WriteFile(source.File, []byte(text), 0o600))

	if isNew {
		source.Admit = func(m *table.Mapping) (err error) {
			d, err = Admit(h.t.Context(), h.dir, m)
			return err
		}
		source.Declare = func(snapshot string) error { return d.Record(snapshot, "Ada") }
	}
	if _, err = source.Add(h.t.Context(), h.dir); err != nil {
		return nil, err
	}
	return d, nil
}

func TestAnImportThatEndsBeforeItsDeclarationCanBeRepeated(t *testing.T) {
	h := newHome(t)
	h.add([]string{"a1", "a2", "a3"})
	first, _ := tables.Latest(h.dir)

	const text = "patient_id,age\nb1,41\nb2,52\nb3,63\n"
	killed := tables.Import{File: filepath.Join(t.TempDir(), "new.csv"), Declare: func(string) error { return os.ErrClosed }}
	require.NoError(t, os.WriteFile(killed.File, []byte(text), 0o600))
	_, err := killed.Add(t.Context(), h.dir)
	if current, _ := tables.Latest(h.dir); err == nil || current.Hash != first.Hash {
		t.Fatalf("the undeclared table has become the current one (%v)", err)
	}

	d, err := h.loadText(text, true)
	require.NoError(t, err)
	if d.Cohort != 2 || d.Patients != 3 {
		t.Errorf("the repetition declares %+v, want cohort 2 with 3 patients", d)
	}
}

func (h testHome) add(ids ...[]string) {
	h.t.Helper()
	_, err := h.load("patient_id", slices.Concat(ids...), false)
	require.NoError(h.t, err)
}

func (h testHome) declare(ids ...[]string) error {
	_, err := h.load("patient_id", slices.Concat(ids...), true)
	return err
}

func (h testHome) useAllCohorts() {
	require.NoError(h.t, os.WriteFile(filepath.Join(h.dir, policy.File), []byte("budget = { epsilon = 3.8, all_cohorts = true }\n"), 0o600))
}

func (h testHome) current() tables.Table {
	t, _ := tables.Latest(h.dir)
	return t
}

// bill returns that of a default training on a snapshot, and the number of rows that it may use.
func (h testHome) bill(name string, t tables.Table) (b Bill, rows int) {
	h.t.Helper()
	m, err := t.Mapping()
	require.NoError(h.t, err)
	all, _, err := table.Open(h.t.Context(), m, &table.Dictionary{})
	require.NoError(h.t, err)

	b = stepwise(name)
	b.Patients, err = PatientsOf(h.t.Context(), h.dir, h.folder(name), t)
	require.NoError(h.t, err)
	return b, b.Patients.Select(all).Rows
}

// train pays for a default training on the current table.
func (h testHome) train(name string) error {
	b, _ := h.bill(name, h.current())
	return b.Pay(h.dir, h.folder(name), Whole())
}

// spentHome returns a home whose first year's patients have no budget left.
func spentHome(t *testing.T) testHome {
	h := newHome(t)
	h.add(firstYear)
	require.NoError(t, h.train("first"))
	return h
}

func TestATableCarriesTheChargesOfTheCohortsThatItOverlaps(t *testing.T) {
	returning := firstYear[:5]
	reordered := slices.Concat(secondYear, returning)
	slices.Reverse(reordered)

	for name, c := range map[string]struct {
		column  string
		ids     []string
		cohorts []int
		rows    int
	}{
		"the declared table":          {"patient_id", slices.Concat(secondYear, returning), []int{2}, 40},
		"renamed and reordered":       {"mrn", reordered, []int{2}, 40},
		"grown, with an unnamed row":  {"patient_id", slices.Concat(secondYear, returning, thirdYear, []string{""}), []int{2}, 80},
		"with one more who returns":   {"patient_id", slices.Concat(secondYear, firstYear[:6]), []int{2}, 40},
		"both years":                  {"patient_id", slices.Concat(firstYear, secondYear), []int{2}, 40},
		"mostly those who returned":   {"patient_id", slices.Concat(returning, secondYear[:2]), []int{2}, 2},
		"other identifiers":           {"patient_id", thirdYear, []int{1, 2}, 40},
		"no identifiers":              {"weight", secondYear, []int{1, 2}, 40},
		"numbers that may be of rows": {"id", secondYear, []int{1, 2}, 40},
	} {
		t.Run(name, func(t *testing.T) {
			h := spentHome(t)
			require.NoError(t, h.declare(secondYear, returning))
			_, err := h.load(c.column, c.ids, false)
			require.NoError(t, err)

			b, rows := h.bill("second", h.current())
			balance, err := ReadBalance(h.dir)
			if !slices.Equal(b.Patients.Cohorts, c.cohorts) || !slices.Equal(balance.Cohorts, c.cohorts) || rows != c.rows || err != nil {
				t.Errorf("it uses %d rows of %v, want %d of %v; the balance is of %v: %v", rows, b.Patients.Cohorts, c.rows, c.cohorts,
					balance.Cohorts, err)
			}

			isFree := c.cohorts[0] == 2
			for _, err := range []error{b.Afford(h.dir), h.train("second")} {
				if isFree && err != nil || !isFree && !isSpent(err) {
					t.Errorf("a training gets %v, want it covered: %v", err, isFree)
				}
			}
		})
	}
}

func TestATableOfOnlyEarlierPatientsNeedsTheBudgetsOfAll(t *testing.T) {
	for _, ids := range [][]string{firstYear, numbers("00%d.0", 1000, 1040), append(firstYear[:9:9], "")} {
		h := spentHome(t)
		require.NoError(t, h.declare(secondYear))
		h.add(ids)
		if _, err := PatientsOf(t.Context(), h.dir, h.folder("second"), h.current()); !errors.Is(err, errNoNewPatients) {
			t.Errorf("patients from %s on: %v", ids[0], err)
		}

		h.useAllCohorts()
		if b, rows := h.bill("second", h.current()); rows != len(ids) || !isSpent(b.Afford(h.dir)) || !isSpent(h.train("second")) {
			t.Errorf("with all cohorts, a study uses %d of %d rows, and spends %v", rows, len(ids), b.Patients.Cohorts)
		}
	}
}

func TestATableThatIsOnlyCheckedHasTheBudgetOfItsCohort(t *testing.T) {
	h := spentHome(t)
	require.NoError(t, h.declare(secondYear))
	file := filepath.Join(t.TempDir(), "next.csv")
	require.NoError(t, os.WriteFile(file, []byte("patient_id,age\n1000,40\n2000,50\n3000,60\n"), 0o600))
	m, err := table.MappingOf(file)
	require.NoError(t, err)
	checked, _, err := tables.Look(t.Context(), h.dir, h.folder("second"), m)
	require.NoError(t, err)

	if b, rows := h.bill("second", checked); rows != 2 || b.Afford(h.dir) != nil {
		t.Errorf("a study uses %d rows of %v, want 2 of the second cohort", rows, b.Patients.Cohorts)
	}
}

func TestEarlierPatientsCannotBeDeclaredNew(t *testing.T) {
	h := spentHome(t)
	require.NoError(t, h.current().Remove(h.dir, "Ada"))
	h.add(secondYear) // without the flag, by mistake
	require.NoError(t, h.declare(secondYear))
	h.add(secondYear, thirdYear) // these join the cohort with the next study
	require.NoError(t, h.train("second"))
	h.add(secondYear)
	before := h.current().Hash

	for name, ids := range map[string][]string{
		"a removed snapshot": firstYear, "another spelling": numbers("0%d", 1000, 1040), "the cohort again": secondYear,
		"its later patients": thirdYear, "just over half": numbers("%d", 1019, 1060), "unnamed rows": {"1", "", "", ""},
	} {
		if err := h.declare(ids); err == nil || !strings.Contains(err.Error(), "were in an earlier one") || h.current().Hash != before {
			t.Errorf("%s: %v", name, err)
		}
	}

	d, err := h.load("patient_id", numbers("%d", 1020, 1060), true)
	if err != nil || d.Cohort != 3 || d.Patients != 20 || d.Returning != 20 {
		t.Errorf("half of them return: %+v, %v", d, err)
	}
}

func TestADeclarationNeedsIdentifiersInBothTables(t *testing.T) {
	h := newHome(t)
	_, err := h.load("weight", firstYear, false)
	require.NoError(t, errors.Join(err, h.train("first")))

	if _, err := h.load("weight", secondYear, true); err == nil || !strings.Contains(err.Error(), "this table has none") {
		t.Errorf("without any: %v", err)
	}
	if err := h.declare(secondYear); err == nil || !strings.Contains(err.Error(), "the current table has none") {
		t.Errorf("without the earlier ones: %v", err)
	}

	h.add(firstYear)
	require.NoError(t, h.declare(secondYear, firstYear[:5]))
	if _, rows := h.bill("second", h.current()); rows != 40 {
		t.Errorf("a study uses %d rows, want the 40 new patients", rows)
	}
	require.NoError(t, h.train("second"))
}

func TestAStudyOfTwoCohortsIsChargedToBoth(t *testing.T) {
	h := newHome(t)
	h.add(firstYear)
	require.NoError(t, h.declare(secondYear))
	h.add(firstYear, secondYear, []string{""})
	h.useAllCohorts()
	require.NoError(t, h.train("both"))
	h.allow(3.8)
	if _, rows := h.bill("both", h.current()); rows != 81 {
		t.Errorf("after a change of the policy it uses %d rows, want all 81 as before", rows)
	}

	h.add(secondYear)
	if err := h.train("again"); !isSpent(err) {
		t.Errorf("the second year's patients: %v", err)
	}
	if a, err := (Bill{Patients: Patients{Cohorts: []int{1}}}).account(h.dir); err != nil || a.covers(stepwise("again").Charge) {
		t.Errorf("the first year's patients have not paid: %v", err)
	}
	require.NoError(t, errors.Join(h.declare(thirdYear), h.train("third")))
}

func TestARunningStudyKeepsItsCohort(t *testing.T) {
	h := newHome(t)
	h.add(firstYear)
	old := h.current()
	b, _ := h.bill("first", old)
	require.NoError(t, b.Pay(h.dir, h.folder("first"), Reservation("ash")))
	require.NoError(t, h.declare(secondYear, firstYear[:5]))

	b, rows := h.bill("first", old) // after a restart
	require.NoError(t, b.Pay(h.dir, h.folder("first"), Step(1, whole/10)))
	if balance, err := ReadBalance(h.dir); rows != 40 || err != nil || balance.Committed != 0 {
		t.Errorf("it uses %d rows, and the new patients have %+v: %v", rows, balance, err)
	}
}

// A study has read a table, but not paid yet, when that very table is declared new.
func TestADeclarationDoesNotOvertakeAStudy(t *testing.T) {
	h := newHome(t)
	h.add(firstYear)
	require.NoError(t, study(0).Pay(h.dir, t.TempDir(), Whole()))
	h.add(secondYear)
	b, _ := h.bill("early", h.current())
	h.add(firstYear)
	require.NoError(t, h.declare(secondYear))

	require.NoError(t, b.Pay(h.dir, h.folder("early"), Whole()))
	if err := h.train("late"); !isSpent(err) {
		t.Errorf("its patients have a whole budget: %v", err)
	}
}

// Up to release 0.17.0 a charge names neither its table nor its cohort.
func TestChargesOfEarlierReleasesBelongToTheFirstCohort(t *testing.T) {
	h := newHome(t)
	h.add(firstYear)
	old := h.current()
	h.note(record.Event{Kind: record.Began, Study: "old", Hash: "old", Table: old.Hash})
	h.note(record.Event{Kind: record.Cost, Study: "old", Hash: "old", Rho: whole})
	h.add(thirdYear)
	require.NoError(t, errors.Join(RememberPatients(h.dir, old.Hash), old.Remove(h.dir, "Ada")))

	if !isSpent(h.train("again")) || h.declare(firstYear) == nil {
		t.Error("the earlier charge is forgotten")
	}
	require.NoError(t, errors.Join(h.declare(secondYear), h.train("second")))
	h.expect(2)
}

func TestTheHomeKeepsOnlyKeyedHashes(t *testing.T) {
	var files [][]byte
	for range 2 {
		h := spentHome(t)
		require.NoError(t, RememberPatients(h.dir, h.current().Hash))
		var hashes []byte
		for _, list := range []hashList{identifierList, rowList} {
			data, err := os.ReadFile(filepath.Join(h.dir, membersFolder, h.current().Hash+list.suffix))
			require.NoError(t, err)
			hashes = append(hashes, data[8*headWords:]...)
		}
		files = append(files, hashes)
	}

	for word := range slices.Chunk(files[0], 8) {
		if bytes.Contains(files[1], word) {
			t.Fatal("two homes have the same hash of a patient")
		}
	}
}

func TestLostHashesRefuseAStudy(t *testing.T) {
	for name, damage := range map[string]func(home, file string) error{
		"removed": func(_, file string) error { return os.Remove(file) },
		"cut":     func(_, file string) error { return os.Truncate(file, 8*(headWords+1)) },
		"other key": func(home, _ string) error {
			return os.WriteFile(filepath.Join(home, policy.SecretsFile), make([]byte, 32), 0o600)
		},
	} {
		h := spentHome(t)
		require.NoError(t, h.declare(secondYear))
		declared := h.current()
		h.add(thirdYear)
		require.NoError(t, errors.Join(declared.Remove(h.dir, "Ada"), damage(h.dir, filepath.Join(h.dir, membersFolder, declared.Hash))))

		if err := h.declare(secondYear); err == nil || !strings.Contains(err.Error(), "cannot be recognised") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
