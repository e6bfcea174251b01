package table

import (
	"math"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// readOpenColumn reads some cells of a category as a private study does.
func readOpenColumn(t *testing.T, entry string, cells ...string) (*Table, *Report) {
	t.Helper()
	d, err := ParseDictionary([]byte("[variable]\nx = { " + entry + " }\ny = { levels = ['no', 'yes'] }"))
	require.NoError(t, err)

	tolerance := &Tolerance{Outcome: []string{"y"}, Event: "y", IsPrivate: true, OpenLevels: true}
	m := &Mapping{Options: Options{Tolerance: tolerance, AsksDoubts: true}}
	rows, r, err := Read([]byte("x,y\n"+strings.Join(cells, ",no\n")+",yes\n"), m, d)
	require.NoError(t, err)
	return rows, r
}

func TestOpenLevelsTakeOnlyUnambiguousSynonyms(t *testing.T) {
	const unlisted = -1
	for _, c := range []struct {
		entry, cell string
		want        float64
	}{
		{"levels = ['no', 'yes']", "JA", 1},
		{"levels = ['Y', 'N']", "0", 1},
		{"levels = ['0', '1']", "oui", 1},
		{"levels = ['F', 'M']", "weiblich", 0},
		{"levels = ['F', 'T']", "no", 0},
		{"levels = ['alive', 'dead']", "verstorben", 1},
		{"levels = ['N', 'U', 'Y']", "yes", 2},
		{"levels = ['N', 'U', 'Y']", "1", unlisted},
		{"levels = ['no', 'negative', 'positive']", "neg", unlisted},
		{"levels = ['F', 'M']", "0", unlisted},
		{"levels = ['B', 'W']", "F", unlisted},
		{"levels = ['1', '2']", "yes", unlisted},
		{"levels = ['no', 'yes'], codes = [1, 2]", "0", unlisted},
	} {
		rows, _ := readOpenColumn(t, c.entry, c.cell)
		got := rows.Columns["x"][0]
		if IsUnlisted(got) {
			got = unlisted
		}
		if got != c.want {
			t.Errorf("%q in %s is %v, want %v", c.cell, c.entry, got, c.want)
		}
	}
}

func TestUnlistedTextsNeedNoDecisionAndSurviveTheirTable(t *testing.T) {
	cells := slices.Repeat([]string{"I", "IV", "2.0", "2", "NA", "", "IV"}, 30)
	rows, r := readOpenColumn(t, "levels = ['I', 'II']", cells...)
	require.NoError(t, r.Err())

	rows = rows.Select(func(row int) bool { return row < 6 })
	if got, want := string(rows.CSV([]string{"x", "y"})), "x,y\nI,no\nIV,no\n2,no\n2,no\n,no\n,no\n"; got != want {
		t.Errorf("the table is written as %q, want %q", got, want)
	}

	levels := rows.Dictionary.Find("x").Open()
	if !levels.Add("iv") || levels.Add("IV") || len(rows.Dictionary.Find("x").Levels) != 2 {
		t.Errorf("the levels are %q, want iv once, in a copy", levels.Levels)
	}
	if got := rows.WithLevelsOf(&levels.Variable); got[1] != 2 || !IsUnlisted(got[2]) || IsUnlisted(got[4]) || !math.IsNaN(got[4]) {
		t.Errorf("the column is %v, want the added level, an unlisted text and a gap", got)
	}
}

func TestOneAndTwoBesideNoAndYesNeedADecision(t *testing.T) {
	for _, entry := range []string{"levels = ['no', 'yes']", "levels = ['Y', 'N']", "levels = ['0', '1']"} {
		_, r := readOpenColumn(t, entry, slices.Repeat([]string{"1", "2"}, 30)...)
		if err := r.Err(); err == nil || !strings.Contains(err.Error(), "another coding") {
			t.Errorf("%s: got %v, want a question on the coding", entry, err)
		}
	}
}

func TestEvenTwoNewPatientsWithOneAndTwoNeedADecision(t *testing.T) {
	rows, _ := readOpenColumn(t, "levels = ['no', 'yes']", "no")
	m := &Mapping{Options: Options{Tolerance: &Tolerance{Predicts: true, OpenLevels: true}}}
	for text, want := range map[string]bool{"x,y\n1,no\n2,no\n": true, "x,y\n1,no\n0,no\n": false} {
		_, r, _, err := ReadNew(t.Context(), []byte(text), m, rows.Dictionary)
		require.NoError(t, err)
		if got := slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.IsCoding }); got != want {
			t.Errorf("%q needs a decision: %v, want %v", text, got, want)
		}
	}
}

func TestOtherDiagnosesAreNoOtherCoding(t *testing.T) {
	for _, c := range []struct {
		levels, cells string
		isAsked       bool
	}{
		{"'colon', 'rectum', 'stomach'", "liver|pancreas", false},
		{"'colon', 'rectum'", "liver|pancreas", false},
		{"'153', '154', '162'", "157|171", false},
		{"'F', 'T'", "F|N|T", false},
		{"'colon', 'rectum', 'stomach'", "1|2|3", true},
		{"'F', 'M'", "nő|férfi", true},
		{"'0', '1'", "1|2", true},
	} {
		d, m := parse(t, "[variable]\nx = { levels = ["+c.levels+"] }", "")
		rows := []byte(invent("age,x", 60, func(row int) string { return "50," + inTurn(c.cells)(row) }))
		m.Options = Options{Tolerance: &Tolerance{Predicts: true, OpenLevels: true}}
		_, scored, _, err := ReadNew(t.Context(), rows, m, d)
		require.NoError(t, err)

		m.Options = Options{Tolerance: &Tolerance{IsPrivate: true, OpenLevels: true}, AsksDoubts: true, Validates: true}
		_, forecast, err := Read(rows, m, d)
		require.NoError(t, err)
		if (scored.Err() != nil) != c.isAsked || (forecast.Err() != nil) != c.isAsked {
			t.Errorf("%+v: new patients get %v, and a helper %v", c, scored.Err(), forecast.Err())
		}
	}
}

func TestShiftedCodesNeedADecision(t *testing.T) {
	const dictionary = "[variable]\nx = { levels = ['0', '1', '2', '3'] }"
	options := Options{Tolerance: &Tolerance{IsPrivate: true, OpenLevels: true}}
	for cells, want := range map[string]string{"1|2|3|4": "is often 4", "0|1|2|3|4": "", "1|2|3": "", "1|2|3|7": ""} {
		requireDoubt(t, dictionary, "", options, invent("age,x", 200, func(row int) string { return "50," + inTurn(cells)(row) }), want)
	}
}
