package engine

import (
	"errors"
	"reflect"
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
)

func constant(values ...float64) func(*table.Table) []float64 {
	return func(*table.Table) []float64 { return values }
}

func TestConcatGivesEachStepItsPart(t *testing.T) {
	rowCount := func(rows *table.Table) []float64 { return []float64{float64(rows.Rows)} }
	firstTwo := func(rows *table.Table) *table.Table { return RowRange(rows, 0, 2) }
	s := Concat(
		Store("a", 2, constant(1, 2)),
		Step{}.Under("finished"),
		StoreCounts("a", 1, rowCount).Over(firstTwo).Under("inner").Then(func(state State) State {
			return state.With("both", state.Scalar("a")+state.Part("inner").Scalar("a"))
		}),
	)

	if part := s.Local(&table.Table{Rows: 5}); s.Len != 3 || !slices.Equal(part, []float64{1, 2, 2}) {
		t.Fatalf("length %d, vector %v", s.Len, part)
	}

	before := State{"inner/kept": {7}}
	after, err := s.Apply(before, []float64{10, 20, 30})
	require.NoError(t, err)
	if want := (State{"a": {10, 20}, "inner/a": {30}, "inner/kept": {7}, "both": {40}}); !reflect.DeepEqual(after, want) {
		t.Errorf("the state is %v, want %v", after, want)
	}
	if len(before) != 1 {
		t.Errorf("the earlier state has changed: %v", before)
	}
}

func TestABadSumEndsTheWholeStep(t *testing.T) {
	counts := StoreCounts("n", 1, constant(1)).Under("inner").Then(func(State) State {
		t.Error("the state was changed after a bad sum")
		return nil
	})

	for _, bad := range []float64{-1, 0.5} {
		if _, err := Concat(counts, Store("x", 1, constant(1))).Apply(State{}, []float64{bad, 1}); !errors.Is(err, ErrBadSum) {
			t.Errorf("the count %v gives %v", bad, err)
		}
	}
}
