package main

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/test/require"
	"consilium/model/nnetcall"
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

func resolveAmong(t *testing.T, older olderMembers, flags string, data outcome.Data, stored ...string) *outcome.Model {
	t.Helper()
	return designAmong(t, older, flags, data, stored...).resolved
}

func designAmong(t *testing.T, older olderMembers, flags string, data outcome.Data, stored ...string) *design {
	t.Helper()
	d, _, err := parseDesign(t, proposeCommand, "--outcome y "+flags)
	require.NoError(t, err)
	d.older = older
	d.storedQuestions = stored
	require.NoError(t, d.resolveOutcome(data))
	return d
}

func TestOutcomeListsLevelsOnlyWhereTheyApply(t *testing.T) {
	const (
		call    = `nnet(y ~ %s, decay = 1, missing = "typical", simplify = TRUE, tolerant = TRUE, split = "rows", optimiser = "carried-lbfgs"%s)`
		ordered = `, ordered = list("grade" = c("low", "middle", "high"))`
		merged  = `, merged = list("receptor" = c("positive", "not tested")), merged_by = list("receptor" = c("grade"))`
	)
	shared := biopsies("not tested", 0)

	for name, c := range map[string]struct {
		older                olderMembers
		data                 outcome.Data
		flags, inputs, lists string
	}{
		"a shared level":       {data: shared, inputs: ".", lists: ordered + merged},
		"no shared level":      {data: biopsies("not tested", 5), inputs: ".", lists: ordered},
		"no order":             {data: shared, flags: "--without grade", inputs: ". - grade"},
		"a member with 0.12.0": {data: shared, older: olderMembers{refinements: []string{"chur"}}, inputs: ". - receptor"},
		"both kinds of quotes": {data: biopsies(`"didn't"`, 0), inputs: ". - receptor"},
	} {
		got := resolveAmong(t, c.older, c.flags, c.data).Call.Text
		if want := fmt.Sprintf(call, c.inputs, c.lists); got != want {
			t.Errorf("%s: got\n%s, want\n%s", name, got, want)
		}
	}

	for _, flags := range []string{"--privacy 3", "--privacy 3 --rounds 9", "--reveal answer"} {
		if got := resolveAmong(t, olderMembers{}, flags, shared).Call.Text; strings.Contains(got, "list(") {
			t.Errorf("%s cannot simplify, but stands for %s", flags, got)
		}
	}
}

func TestARepeatedLineFindsItsCallWithOtherLists(t *testing.T) {
	shared, changed := biopsies("not tested", 0), biopsies("not tested", 5)
	of0120 := resolveAmong(t, olderMembers{refinements: []string{"chur"}}, "", shared).Call
	current := resolveAmong(t, olderMembers{}, "", shared)

	if !slices.Contains(current.OtherCalls, of0120) {
		t.Errorf("%s is not among the equivalent calls", of0120.Text)
	}
	for _, stored := range []outcome.WrittenCall{of0120, current.Call} {
		if again := resolveAmong(t, olderMembers{}, "", changed, stored.Text); !slices.Contains(again.OtherCalls, stored) {
			t.Errorf("after a new export, %s is not among the equivalent calls", stored.Text)
		}
	}
}

func TestAListedInputToleratesUnknownTexts(t *testing.T) {
	training := outcome.TrainingOf([]string{`nnet(y ~ ., ordered = list(stage = c("I", "II")))`}, nil)
	if want := []string{"y"}; !slices.Equal(training.Decisive, want) {
		t.Errorf("the decisive variables are %q, want %q", training.Decisive, want)
	}
}

func TestTheProposerReadsWhatAnEarlierCallGetsWrong(t *testing.T) {
	const flaws = "a rare stage or band counts as the first level, and the model does without receptor"
	earlier := designAmong(t, olderMembers{refinements: []string{"chur"}}, "", biopsies("not tested", 0))
	current := designAmong(t, olderMembers{}, "", biopsies("not tested", 0))

	for d, isFlawed := range map[*design]bool{earlier: true, current: false} {
		var out strings.Builder
		d.explainOutcome(&cli.App{Stdout: &out, Stderr: &out})
		stored, _ := nnetcall.Read(d.resolved.Call.Text)

		for _, text := range []string{strings.Join(strings.Fields(out.String()), " "), current.describeLack(stored)} {
			if strings.Contains(text, flaws) != isFlawed {
				t.Errorf("%s: got %q, want its flaws named: %v", d.resolved.Call.Text, text, isFlawed)
			}
		}
	}
}
