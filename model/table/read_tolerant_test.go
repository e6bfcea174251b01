package table

import (
	"math"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

const tolerantDictionary = `[variable]
age    = { label = "weight", unit = "kg", range = [0, 100] }
sex    = { levels = ["F", "M"] }
ward   = { levels = ["east", "north", "west"] }
copd   = { levels = ["no", "yes"] }
ill    = { levels = ["no", "yes"] }
status = { range = [0, 2], step = 1 }
[population]
adults = "age >= 18"`

// readWard reads [wardTable], whose ages run from 30 to 82, for a tolerant network.
func readWard(t *testing.T, tolerance Tolerance, mapping string, edits ...wardEdit) (*Table, *Report) {
	t.Helper()
	d, m := parse(t, tolerantDictionary, mapping)
	m.Options.Tolerance = &tolerance
	rows, report, err := Read(wardTable(edits), m, d)
	require.NoError(t, err)
	return rows, report
}

func outcomeOf(name string, role OutcomeRole, event string) Tolerance {
	return Tolerance{Outcome: []string{name}, Role: role, Event: event}
}

func TestWhatBecomesOfAnInvalidValue(t *testing.T) {
	input := outcomeOf("ill", AsWritten, "ill")
	quantity := outcomeOf("age", AsWritten, "age")
	compared := outcomeOf("age", AsCompared, "age > 60")
	time := Tolerance{Outcome: []string{"age", "ill"}, Times: []string{"age"}}
	gap := math.NaN()

	for _, c := range []struct {
		tolerance    Tolerance
		column, text string
		want         float64
		fate         Fate
	}{
		{input, "age", "130", 82, Nearest},
		{input, "age", "-3", 30, Nearest},
		{input, "age", "> 89", 89, AtLimit},
		{input, "age", "<0.5", 0.5, AtLimit},
		{input, "age", ">=120", 82, Nearest},
		{input, "age", "999", gap, MissingCode},
		{input, "age", "-9", gap, MissingCode},
		{input, "age", "old", gap, Unknown},
		{input, "ward", "annex", gap, Unknown},
		{input, "status", "99", gap, MissingCode},
		{input, "status", "999.9", gap, MissingCode},
		{input, "ill", "pending", Invalid(), Valid},
		{quantity, "age", "130", 82, Nearest},
		{quantity, "age", "old", Invalid(), Valid},
		{compared, "age", "130", 130, AsRecorded},
		{compared, "age", "999", gap, MissingCode},
		{time, "age", "999", 999, AsRecorded},
		{time, "age", "-2", gap, MissingCode},
		{outcomeOf("status", AsClasses, "status"), "status", "3", OutOfRange(), Valid},
		{Tolerance{Predicts: true}, "age", "130", 100, Nearest},
		{Tolerance{Selecting: []string{"AGE"}}, "age", "130", OutOfRange(), Valid},
		{Tolerance{Population: "adults"}, "age", "130", OutOfRange(), Valid},
	} {
		rows, report := readWard(t, c.tolerance, "", put(c.column, c.text, 7, 8, 1))
		require.NoError(t, report.Err())

		fates := append(rows.Replaced[c.column], make([]Fate, 8)...)
		got := rows.Columns[c.column][7]
		if ValueBits(got) != ValueBits(c.want) || IsInvalid(got) != IsInvalid(c.want) || fates[7] != c.fate || fates[6] != Valid {
			t.Errorf("%+v: got %v with the fate %d", c, got, fates[7])
		}
		if notes := report.Notes([]string{c.column}); !slices.ContainsFunc(notes, func(n string) bool { return strings.Contains(n, "line 9") }) {
			t.Errorf("%+v: no note names the line: %q", c, notes)
		}
	}
}

func TestAWrongColumnIsDecidedOrDropped(t *testing.T) {
	input := outcomeOf("ill", AsWritten, "ill")
	for name, c := range map[string]struct {
		tolerance Tolerance
		edit      wardEdit
		decide    string // a part of the decision, or "" for none
		dropped   string
	}{
		"pounds":                    {input, put("age", "150", 0, 200, 1), "column.age =", ""},
		"no unit":                   {input, put("age", "7000000", 0, 200, 1), "", "age"},
		"a known language":          {input, put("copd", "ja", 1, 300, 15), `ja = "yes"`, ""},
		"a known word, but rare":    {input, put("copd", "ja", 1, 3, 1), "", ""},
		"an unknown language":       {input, put("copd", "igen", 1, 300, 15), "", ""},
		"a further class":           {input, put("ill", "pending", 1, 60, 10), "pending", ""},
		"another word for an event": {input, put("ill", "igen", 0, 300, 10), "igen", ""},
		"nil in the outcome":        {input, put("ill", "nil", 1, 2, 1), "nil", ""},
		"a further code":            {outcomeOf("status", AsClasses, "status"), put("status", "3", 0, 20, 1), "recode.status", ""},
		"an outcome in no unit":     {outcomeOf("age", AsWritten, "age"), put("age", "7000000", 0, 200, 1), "another unit", ""},
		"texts for most events":     {outcomeOf("age", AsCompared, "age > 80"), put("age", "old", 0, 9, 1), "old", ""},
		"texts beside many events":  {outcomeOf("age", AsCompared, "age > 55"), put("age", "old", 0, 9, 1), "", ""},
	} {
		rows, report := readWard(t, c.tolerance, "", c.edit)
		if err := report.Err(); (err == nil) != (c.decide == "") || err != nil && !strings.Contains(err.Error(), c.decide) {
			t.Errorf("%s: got the decision %v, want %q", name, err, c.decide)
		}
		if c.dropped != "" && (CountValues(rows.Columns[c.dropped], IsGap) != 300 || rows.Replaced[c.dropped][299] != Dropped) {
			t.Errorf("%s: some values of %s remain", name, c.dropped)
		}
	}
}

func TestALimitIsConvertedAndMergedLikeANumber(t *testing.T) {
	for mapping, row := range map[string]int{`column.age = "age / 2"`: 3, "row = 'merge'\ncolumn.age = 'age / 2'": 1} {
		edits := []wardEdit{put("age", "", 2, 3, 1), put("age", "> 90", 3, 4, 1)}
		if row == 1 {
			edits = append(edits, rowsPerPatient(2))
		}

		rows, _ := readWard(t, Tolerance{}, mapping, edits...)
		if got := rows.Columns["age"][row]; got != 45 || slices.Index(rows.Replaced["age"], AtLimit) != row {
			t.Errorf("%s: row %d has the age %v, want 45 as a limit", mapping, row, got)
		}
	}
}

func TestTheGuardOfAClassJudgesTheEvaluatedOutcome(t *testing.T) {
	onAnnex := func(_ int, cells map[string]any) {
		if cells["age"].(int) > 78 {
			cells["ward"] = "annex"
		}
	}

	for event, fits := range map[string]bool{"age > 77": false, "age > 50": true, "age": true} {
		d, m := parse(t, trainingDictionary, "")
		m.Options.Training = &Training{Decisive: []string{"age"}, Events: []string{event}}
		_, report, err := Read(wardTable([]wardEdit{onAnnex}), m, d)
		require.NoError(t, err)
		if (report.Err() == nil) != fits {
			t.Errorf("%s: got the decision %v, want one: %v", event, report.Err(), !fits)
		}
	}
}
