package main

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/outcome"
	"consilium/model/table"
)

// biopsies returns a table in which a tenth of the patients have neither a receptor nor a grade. With a shift, these are different patients.
func biopsies(untested string, shift int) outcome.Data {
	d := &table.Dictionary{Variables: []table.Variable{
		{Name: "receptor", Levels: []string{"negative", "positive", untested}},
		{Name: "grade", Levels: []string{"high", "low", "middle", untested}},
		{Name: "y", Levels: []string{"no", "yes"}},
	}}

	rows := &table.Table{Dictionary: d, Rows: 300, Columns: map[string][]float64{}}
	for row := range rows.Rows {
		levels := map[string]int{"receptor": row % 2, "grade": row % 3, "y": row / 7 % 2}
		if row%10 == 0 {
			levels["receptor"] = 2
		}
		if row%10 == shift {
			levels["grade"] = 3
		}
		for name, level := range levels {
			rows.Columns[name] = append(rows.Columns[name], float64(level))
		}
	}
	return outcome.Data{Dictionary: d, Tables: []*table.Table{rows}}
}

func resolveAmong(t *testing.T, flags string, data outcome.Data) *outcome.Model {
	t.Helper()
	d, _, err := parseDesign(t, proposeCommand, exactUnlessPrivate("--outcome y "+flags))
	require.NoError(t, err)
	m, err := d.request().Resolve(data)
	require.NoError(t, err)
	return m
}

func TestOutcomeListsLevelsOnlyWhereTheyApply(t *testing.T) {
	const (
		call    = `nnet(y ~ %s, decay = 1, missing = "typical", simplify = TRUE, tolerant = TRUE, split = "rows", optimiser = "carried-lbfgs"%s)`
		ordered = `, ordered = list("grade" = c("low", "middle", "high"))`
		merged  = `, merged = list("receptor" = c("positive", "not tested")), merged_by = list("receptor" = c("grade"))`
	)
	shared := biopsies("not tested", 0)

	for name, c := range map[string]struct {
		data                 outcome.Data
		flags, inputs, lists string
	}{
		"a shared level":       {data: shared, inputs: ".", lists: ordered + merged},
		"no shared level":      {data: biopsies("not tested", 5), inputs: ".", lists: ordered},
		"no order":             {data: shared, flags: "--without grade", inputs: ". - grade"},
		"both kinds of quotes": {data: biopsies(`"didn't"`, 0), inputs: ". - receptor"},
	} {
		got := resolveAmong(t, c.flags, c.data).Call.Text
		if want := fmt.Sprintf(call, c.inputs, c.lists); got != want {
			t.Errorf("%s: got\n%s, want\n%s", name, got, want)
		}
	}

	for _, flags := range []string{"--privacy 3", "--reveal answer"} {
		if got := resolveAmong(t, flags, shared).Call.Text; strings.Contains(got, "list(") {
			t.Errorf("%s cannot simplify, but stands for %s", flags, got)
		}
	}
}

func TestAListedInputToleratesUnknownTexts(t *testing.T) {
	training := outcome.TrainingOf([]string{`nnet(y ~ ., ordered = list(stage = c("I", "II")))`}, nil)
	if want := []string{"y"}; !slices.Equal(training.Decisive, want) {
		t.Errorf("the decisive variables are %q, want %q", training.Decisive, want)
	}
}
