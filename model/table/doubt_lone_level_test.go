package table

import (
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func TestYesOrNothingIsAskedAbout(t *testing.T) {
	const flag = "levels = ['no', 'yes']"
	input := Options{Events: []string{"age"}}
	outcome := Options{Events: []string{"x"}}

	for name, c := range map[string]struct {
		options                  Options
		variable, cells, mapping string
		line                     string // the first of the hint, or "" for no decision
	}{
		"an outcome":          {outcome, flag, "yes|", "", `recode.x = { "" = "no" }`},
		"an outcome's no":     {outcome, flag, "no|no|", "", `recode.x = { "" = "yes" }`},
		"an outcome's 0":      {outcome, "range = [0, 1], step = 1", "0|0|", "", `recode.x = { "" = "1" }`},
		"its reference":       {outcome, "levels = ['mild', 'severe']", "mild|mild|", "", `recode.x = { "" = "severe" }`},
		"its event":           {outcome, "levels = ['mild', 'severe']", "severe|", "", `recode.x = { "" = "mild" }`},
		"deaths come first":   {outcome, "levels = ['dead', 'home']", "dead|", "", `recode.x = { "" = "home" }`},
		"an input":            {input, flag, "yes|", "", `recode.x = { "" = "no" }`},
		"a program's column":  {Options{}, flag, "yes|", "", `recode.x = { "" = "no" }`},
		"R's gaps":            {input, flag, "yes|NA", "missing = ['NA']", `recode.x = { NA = "no" }`},
		"a number":            {input, "range = [0, 2], step = 1", "1.0|", "", `recode.x = { "" = "0" }`},
		"beside another line": {input, flag, "ja|", "recode.x = { ja = 'yes' }", `recode.x = { ja = "yes", "" = "no" }`},

		"an input's no":        {options: input, variable: flag, cells: "no|no|"},
		"only women":           {options: input, variable: "levels = ['female', 'male']", cells: "female|"},
		"few without an event": {options: outcome, variable: flag, cells: "no|"},
		"both levels":          {options: outcome, variable: flag, cells: "yes|no||"},
		"few gaps":             {options: outcome, variable: flag, cells: strings.Repeat("yes|", 9)},
		"no value":             {options: input, variable: flag, cells: ""},
		"a word":               {options: outcome, variable: flag + ", missing = ['unknown']", cells: "yes|unknown"},
	} {
		t.Run(name, func(t *testing.T) {
			rows := invent("age,x", 100, func(row int) string { return plainNumber(float64(row)) + "," + inTurn(c.cells)(row) })
			requireDoubt(t, "[variable]\nage = { range = [0, 100] }\nx = {"+c.variable+"}", c.mapping, c.options, rows, c.line)
		})
	}
}

func TestUnlistedLevelsAreNotYesOrNothing(t *testing.T) {
	const category = "levels = ['other', 'D']"
	const alone, among = `"D", and is empty`, `"D" among the dictionary's levels, and is empty`

	for name, c := range map[string]struct {
		outcome, variable, cells string
		want                     string // after "has only the value", or "" for no finding
	}{
		"a rare kind":         {"age", category, "D|D||", ""},
		"beside none":         {"age", "levels = ['none', 'D']", "D|D|unknown||", alone},
		"yes, with many more": {"age", "levels = ['no', 'yes']", "yes|yes|maybe||", `"yes" among`},
		"a number's texts":    {"age", "range = [0, 2], step = 1", "1|1|maybe||", `"1", and is empty`},
		"an outcome":          {"x", category, "A|B|C|D||", among},
	} {
		d, m := parse(t, "[variable]\nage = { range = [0, 100] }\nx = {"+c.variable+"}", "")
		m.Options = Options{Events: []string{c.outcome}, AsksDoubts: true}
		m.Options.Tolerance = &Tolerance{Outcome: []string{c.outcome}}
		rows := invent("age;x", 100, func(row int) string { return plainNumber(float64(row)) + ";" + inTurn(c.cells)(row) })
		_, report, err := Read([]byte(rows), m, d)
		require.NoError(t, err)

		notes := strings.Join(report.Notes(nil), "\n")
		if strings.Contains(notes, "has only the value "+c.want) != (c.want != "") {
			t.Errorf("%s: got %q, want %q", name, notes, c.want)
		}
	}
}

func TestADraftSaysHowToKeepAColumnOfYesOrNothing(t *testing.T) {
	m := fileWith(t, "ward.csv", invent("age;x", 100, func(i int) string { return plainNumber(float64(i%40)) + ";" + inTurn("yes|")(i) }))
	draft, err := Describe(t.Context(), m, nil)
	require.NoError(t, err)

	if len(draft.LeftOut) != 1 || !strings.Contains(draft.LeftOut[0].Why, "list both levels in a dictionary") {
		t.Errorf("left out: %v, want x with the next step", draft.LeftOut)
	}
}

func TestADraftKeepsAnInputOfYesOrNothingWithItsRecode(t *testing.T) {
	const line = `recode.x = { "" = "no" }`
	for _, isPrivate := range []bool{false, true} {
		m := fileWith(t, "ward.csv", invent("age;x", 200, func(i int) string { return plainNumber(float64(i%40)) + ";" + inTurn("yes|")(i) }))
		m.Options = Options{HasDot: true, WithoutRanges: isPrivate, ListsCodes: true, Training: &Training{Decisive: []string{"age"}}}
		_, _, _, left, err := Together(t.Context(), []*Mapping{m}, nil)
		require.NoError(t, err)
		if !isPrivate && (len(left) != 1 || !strings.Contains(left[0].Why, line) || !strings.Contains(left[0].Why, `file = "ward.csv"`)) {
			t.Errorf("left out %v, want x with both lines of its table.toml", left)
		}

		answer, err := ParseMapping([]byte(line))
		require.NoError(t, err)
		m.Recode = answer.Recode
		_, tables, _, left, err := Together(t.Context(), []*Mapping{m}, nil)
		require.NoError(t, err)
		if len(left) > 0 || CountValues(tables[0].Columns["x"], func(x float64) bool { return x == 0 }) != 100 {
			t.Errorf("a rehearsal leaves out %v, and reads %v", left, tables[0].Columns["x"])
		}

		draft, err := Describe(t.Context(), m, nil)
		require.NoError(t, err)
		if !strings.Contains(draft.Dictionary, `levels = ["no", "yes"]`) {
			t.Errorf("a proposal drafts:\n%s", draft.Dictionary)
		}
	}
}

func TestADraftAsksAboutAnOutcomeOfYesOrNothing(t *testing.T) {
	for _, c := range []struct{ cells, line, levels string }{
		{"yes|", `recode.x = { "" = "no" }`, `["no", "yes"]`},
		{"1|NA", `recode.x = { NA = "0" }`, `["0", "1"]`},
		{"X|NA|", `recode.x = { NA = "no", "" = "no" }`, `["no", "X"]`},
	} {
		m := fileWith(t, "ward.csv", invent("age;X", 100, func(i int) string { return plainNumber(float64(i%40)) + ";" + inTurn(c.cells)(i) }))
		m.Options.Training = &Training{Decisive: []string{"X"}}
		draft, err := Describe(t.Context(), m, nil)
		require.NoError(t, err)
		if len(draft.LeftOut) != 1 || !strings.Contains(draft.LeftOut[0].Why, c.line) {
			t.Errorf("%s: left out %v, want the line %s", c.cells, draft.LeftOut, c.line)
		}

		answer, err := ParseMapping([]byte(c.line))
		require.NoError(t, err)
		m.Recode = answer.Recode
		draft, err = Describe(t.Context(), m, nil)
		require.NoError(t, err)
		if !strings.Contains(draft.Dictionary, "levels = "+c.levels) || len(draft.Report.Missing) > 0 {
			t.Errorf("%s: want the levels %s and no gap, got %v and\n%s", c.cells, c.levels, draft.Report.Missing, draft.Dictionary)
		}
	}
}
