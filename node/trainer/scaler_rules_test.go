package trainer

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// firstScalerSum plays the first sum of two scalers, after change has altered the second one's column at each of three hospitals.
func firstScalerSum(t *testing.T, isChecked bool, change func(hospital int, c *ownColumn)) error {
	hospitals := scalingHospitals(t, indicator(40), indicator(40), indicator(40))
	hospitals[0].options.Scalers = scalerColumns{{"x"}, {"x"}}
	hospitals[0].options.ChecksScalers = isChecked
	for i, h := range hospitals {
		second := h.summedScalers[0]
		second.Columns = slices.Clone(second.Columns)
		change(i, &second.Columns[0])
		second.Copies = second.Columns[0].Copies
		h.summedScalers = append(h.summedScalers, second)
	}

	state := hospitals[0].initialState(nil)
	v, err := hospitals[0].Update(state)
	require.NoError(t, err)
	if slices.Min(v) < 0 || slices.Max(v) > 1 || !isChecked && len(v) != 3+2*12 {
		t.Errorf("got the update %v, want only flags, and without the checks the 27 words of release 0.15.0", v)
	}
	_, err = poolingRound(t, state, hospitals)
	return err
}

func TestAScalersTotalsSingleNobodyOut(t *testing.T) {
	differBy := func(rows ...int) func(int, *ownColumn) { // -1 for a column that resembles no other
		return func(i int, c *ownColumn) {
			if rows[i] >= 0 {
				c.Differing = &rows[i]
			}
		}
	}
	const nearCopy = "an earlier scaler has the same values"
	for name, c := range map[string]struct {
		change func(int, *ownColumn)
		want   string
	}{
		"the same rows":             {differBy(0, 0, 0), ""},
		"other columns":             {differBy(-1, -1, -1), ""},
		"equal by chance":           {differBy(-1, 0, -1), ""},
		"a split, a small hospital": {differBy(40, -1, 1), ""},
		"one outlier":               {differBy(0, 0, 1), nearCopy},
		"one hospital's outliers":   {differBy(0, 30, 0), nearCopy},
		"nine beside a hospital":    {differBy(30, 5, 4), nearCopy},
		"copies of five patients":   {func(_ int, c *ownColumn) { c.Copies = 35 }, ""},
		"copies of four patients":   {func(_ int, c *ownColumn) { c.Copies = 36 }, "Merge a rare level"},
		"one dominant row":          {func(i int, c *ownColumn) { c.IsDominated = i == 1 }, "nearly a hospital's whole total"},
	} {
		err := firstScalerSum(t, true, c.change)
		got := fmt.Sprint(err)
		if (err != nil) != (c.want != "") || !strings.Contains(got, c.want) || err != nil && !strings.Contains(got, `for "x" of scaler 2:`) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
		if err := firstScalerSum(t, false, c.change); err != nil {
			t.Errorf("%s, in a pack of release 0.15.0: %v", name, err)
		}
	}
}

func TestAScalersCopiesAndDifferencesCountByPatient(t *testing.T) {
	visits := tableLayout{Test: strings.Repeat("0", 100)}
	for row := range 100 {
		visits.Patients = append(visits.Patients, row/5)
	}
	for name, c := range map[string]struct{ rows, copies, uncommon, uncommonCopies, want int }{
		"equal visits":       {100, 80, 50, 40, 10},
		"oversampled visits": {140, 40, 45, 40, 1},
	} {
		in := scalerInputs{{Rows: c.rows, Copies: c.copies}}
		in[0].Columns = []ownColumn{{Count: 100, Uncommon: c.uncommon, Copies: c.uncommonCopies, Differing: new(10)}}
		if got := in.byPatient(visits, true)[0]; got.Uncommon != c.want || *got.Differing != 2 {
			t.Errorf("%s: %d patients are uncommon and %d differ, want %d and 2", name, got.Uncommon, *got.Differing, c.want)
		}
	}
}

func TestOnlyAColumnOfAFewPatientsIsRare(t *testing.T) {
	b := &Bundle{scalerInputs: scalerInputs{{Rows: 100}}}
	for _, ones := range []int{0, 1, 4, 5} {
		b.scalerInputs[0].Columns = append(b.scalerInputs[0].Columns, columnOf(indicator(ones)))
	}
	want := []RareColumn{{Name: "x", Place: "X[:, 1]"}, {Name: "x", Place: "X[:, 2]"}}
	if got := b.RareColumns(Config{}); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestTheLibraryReportsWhatAScalersRulesNeed(t *testing.T) {
	// The second scaler lacks the row 77, which only the third hospital has.
	program := strings.Replace(scalingProgram, "fit(-x)", "fit(x[x[:, 0] != 77])", 1)
	s, err := packPython(t, "numpy", program, Config{Rows: []byte("0 20 1 1")})
	require.NoError(t, err)
	packed, err := ParseBundle(s.plan.Encode())
	if err != nil || !packed.options.ChecksScalers {
		t.Fatalf("the pack does not record the checks (%v)", err)
	}

	s.plan.Parties = 3
	var all []*Trainer
	for i, rows := range []string{"0 20 1 1", "20 40 1 1", "40 81 1 1"} {
		cfg := s.config(i+1, t.TempDir())
		cfg.Rows = []byte(rows)
		all = append(all, New(t.Context(), s.plan, cfg))
		t.Cleanup(all[i].Close)
	}
	if _, err := poolingRound(t, s.plan.initialState(nil), all); err == nil || !strings.Contains(err.Error(), "an earlier scaler") {
		t.Errorf("got %v, want a refusal of the second scaler", err)
	}
}
