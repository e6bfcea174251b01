package budget

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/table"
)

const header = "patient_id,age,sodium\n"

// export returns the rows of the people from first up to end, under pseudonyms with a prefix. Each has one of so many possible rows.
func export(prefix string, first, end, possible int) (text string) {
	for person := first; person < end; person++ {
		row := rand.New(rand.NewPCG(1, uint64(person))).IntN(possible)
		text += fmt.Sprintf("%s%d,%d,%d\n", prefix, person, 30+row%50, 120+row/50)
	}
	return text
}

func (h testHome) mustLoad(text string, isNew bool) {
	h.t.Helper()
	_, err := h.loadText(text, isNew)
	require.NoError(h.t, err)
}

func TestNewPseudonymsGetNoNewBudget(t *testing.T) {
	const possible = 1e6
	h := newHome(t)
	h.mustLoad(header+export("a", 0, 200, possible), false)
	require.NoError(t, h.train("first"))
	require.NoError(t, errors.Join(RememberPatients(h.dir, h.current().Hash), h.current().Remove(h.dir, "Ada")))

	moved := "Sodium,MRN,Age\n"
	for line := range strings.Lines(export("b", 0, 200, possible)) {
		cells := strings.Split(strings.TrimSpace(line), ",")
		moved += fmt.Sprintf("%s,%s,%s\n", cells[2], cells[0], cells[1])
	}
	for name, text := range map[string]string{
		"all": header + export("b", 0, 200, possible), "a tenth": header + export("b", 180, 380, possible), "in other columns": moved,
		"with the export's year": strings.Replace(strings.ReplaceAll(moved, "\n", ",2027\n"), "2027", "Export", 1),
	} {
		if _, err := h.loadText(text, true); err == nil || !strings.Contains(err.Error(), "under other identifiers") {
			t.Errorf("%s: %v", name, err)
		}
	}

	// Patients who return under their own identifiers are no obstacle. Those who join the cohort later bring their charges.
	second := header + export("a", 150, 400, possible)
	h.mustLoad(second, true)
	h.mustLoad(second+export("b", 0, 50, possible), false)
	if err := h.train("renamed"); !isSpent(err) {
		t.Errorf("renamed patients have joined the new cohort: %v", err)
	}

	h.allow(8)
	require.NoError(t, h.train("renamed"))
	if b, rows := h.bill("renamed", h.current()); rows != 250 || !slices.Equal(b.Patients.Cohorts, []int{1, 2}) {
		t.Errorf("after a restart it uses %d rows of %v, want 250 of both cohorts", rows, b.Patients.Cohorts)
	}
}

func TestRowsThatAreEqualByChanceAreNewPatients(t *testing.T) {
	for _, possible := range []int{2, 100, 500, 2000, 20000} {
		h := newHome(t)
		h.mustLoad(header+export("a", 0, 300, possible), false)
		require.NoError(t, h.train("first"))
		h.mustLoad(header+export("a", 300, 700, possible), true)

		if _, rows := h.bill("second", h.current()); rows != 400 || h.train("second") != nil {
			t.Errorf("with %d possible rows, a study uses %d of 400 new patients, or is refused", possible, rows)
		}
	}
}

// selected imports some rows, and returns the patients whom a new study uses. The ages stand for them.
func (h testHome) selected(rows []string) map[float64]bool {
	h.t.Helper()
	h.mustLoad(header+strings.Join(rows, ""), false)
	m, errMapping := h.current().Mapping()
	d, errDictionary := table.ParseDictionary([]byte("variable.age = { range = [0, 1000] }"))
	require.NoError(h.t, errors.Join(errMapping, errDictionary))
	all, _, errTable := table.Open(h.t.Context(), m, d)
	p, errPatients := PatientsOf(h.t.Context(), h.dir, h.folder("future"), h.current())
	ages := map[float64]bool{}
	if errors.Is(errPatients, errNoNewPatients) {
		return ages
	}
	require.NoError(h.t, errors.Join(errTable, errPatients))
	for _, age := range p.Select(all).Columns["age"] {
		ages[age] = true
	}
	return ages
}

// After a drawn history of declarations and studies, an export grows by one patient at a time. So it passes every share at which a
// rule might turn: from one cohort to another, to unknown patients, to renamed ones, and to rows without an identifier.
func TestNoPatientChangesWhetherAnotherIsSelected(t *testing.T) {
	const year, years = 16, 4
	row := func(prefix string, person int) string { return fmt.Sprintf("%s%d,%d,140\n", prefix, person, person) }

	for seed := range long.Seeds(t, 3, 100) {
		r := rand.New(rand.NewPCG(seed, 0))
		h := newHome(t)
		h.allow(100)
		groups := make([][]string, years+1)
		for person := range year * years {
			groups[person/year] = append(groups[person/year], row("a", person))
		}
		for i := range 2 + r.IntN(2) {
			returning := slices.Concat(groups[:i]...)[:r.IntN(min(i, 1)*year+1)]
			h.mustLoad(header+strings.Join(slices.Concat(groups[i], returning), ""), i > 0)
			if r.IntN(2) == 0 {
				require.NoError(t, h.train(fmt.Sprint("study", i)))
			}
		}
		if r.IntN(4) == 0 {
			h.useAllCohorts()
		}

		if r.IntN(2) == 0 {
			for person := range year {
				groups[0][person] = row("b", person)
			}
		}
		groups[years] = []string{",999,140\n"}
		for i := 1; i < years; i++ {
			groups[i] = groups[i][:1+r.IntN(year/3)]
		}
		r.Shuffle(len(groups), func(i, j int) { groups[i], groups[j] = groups[j], groups[i] })

		rows := slices.Concat(groups...)
		before := h.selected(rows[:2])
		for n := 3; n <= len(rows); n++ {
			after := h.selected(rows[:n])
			others := maps.Clone(after)
			var added float64
			_, _ = fmt.Sscanf(strings.Split(rows[n-1], ",")[1], "%g", &added)
			if delete(others, added); !maps.Equal(before, others) {
				t.Fatalf("seed %d: patient %d changes the selection of the others, from %d to %d", seed, n, len(before), len(others))
			}
			before = after
		}
	}
}
