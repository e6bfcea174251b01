package table

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

var of0130 = &Mapping{Options: Options{Rules: ByCloseness}}

func TestAWorkbooksDatesAreCorrectedAndItsIdentitiesStay(t *testing.T) {
	dates, _ := parse(t, "[variable]\nadmitted = { range = [2000-01-01, 2030-01-01] }", "")
	for _, c := range []struct {
		format, cell string
		is1904       bool
		former       string
	}{
		{"yyyy-mm-dd", `t="d"><v>2020-01-01T00:00:00Z</v>`, true, "2024-01-02"},
		{"d.m.yyyy h:mm", `t="d"><v>20200101T063000</v>`, true, "2024-01-02 06:30:00"},
		{"General", `t="d"><v>2020-01-01T12:00:00Z</v>`, false, "43831.5"},
		{"yyyy-mm-dd hh:mm:ss.000", `t="d"><v>2020-01-01T12:00:00Z</v>`, false, "43831.5"},
		{"yyyy-mm-dd hh:mm:ss.000", `><v>43831.25</v>`, false, "43831.25"},
		{"m/d/yy h:mm:ss.00 AM/PM", `><v>42369</v>`, true, "42369"},
		{`yyyy-mm-dd\Thh:mm:ss.000\Z`, `><v>43831.99999997</v>`, false, "43831.99999997"}, // 23:59:59.997
	} {
		rows := [][]testCell{textCells("admitted", "age"), {{xml: ` s="2" ` + c.cell}, numberCell(60)}}
		book := testBook{sheets: [][][]testCell{rows}, format: c.format, is1904: c.is1904}.bytes(t)

		now, report, err := Read(book, &Mapping{}, dates)
		require.NoError(t, err)
		if got := now.Columns["admitted"][0]; got != 18262 || report.Err() != nil {
			t.Errorf("%+v is day %v (%v), want 18262, which is 2020-01-01", c, got, report.Err())
		}

		before, err := ReadLines(book, of0130)
		require.NoError(t, err)
		if got := string(before.Rows[0].Cells[0]); got != c.former {
			t.Errorf("%+v is %s in a study of 0.13.0", c, got)
		}

		lines, err := ReadLines(book, &Mapping{})
		require.NoError(t, err)
		if want := before.Rows[0].Patient; now.Patients[0] != want || lines.Rows[0].Patient != want {
			t.Errorf("%+v gives the patient another identity", c)
		}
	}
}

func TestADictionaryThatTookInstantsForNumbersKeepsThem(t *testing.T) {
	numbers, _ := parse(t, "[variable]\nadmitted = { range = [43000, 45000] }", "")
	rows := [][]testCell{textCells("admitted", "age"), {{xml: ` s="2"><v>43831.25</v>`}, numberCell(60)}}

	read, _, err := Read(testBook{sheets: [][][]testCell{rows}, format: "yyyy-mm-dd hh:mm:ss.000"}.bytes(t), &Mapping{}, numbers)
	require.NoError(t, err)
	if got := read.Columns["admitted"][0]; got != 43831.25 {
		t.Errorf("admitted is %v, want 43831.25", got)
	}
}

func TestPatientsWhomRoundingMergesAreRefused(t *testing.T) {
	d, _ := parse(t, "[variable]\nage = { range = [0, 120] }", "")
	for name, c := range map[string]struct {
		number           func(i int) string
		isNamed, refuses bool
	}{
		"16 digits":        {func(i int) string { return fmt.Sprint(2026010100000000 + i) }, true, true},
		"with an exponent": {func(i int) string { return fmt.Sprintf("2.0260101000000%02dE+15", i) }, true, true},
		"rounded by Excel": {func(i int) string { return fmt.Sprint(2026010100000000 + i/10*10) }, true, false},
		"far apart":        {func(i int) string { return fmt.Sprint(2026010100000001 + 100*i) }, false, false},
		"15 digits, twice": {func(i int) string { return fmt.Sprint(202601010000000 + i/2) }, false, false},
	} {
		rows := [][]testCell{textCells("patient_id", "age")}
		for i := range 60 {
			rows = append(rows, []testCell{{xml: "><v>" + c.number(i) + "</v>"}, numberCell(float64(20 + i))})
		}
		book := testBook{sheets: [][][]testCell{rows}}.bytes(t)

		inHome := func(rounds bool) *Mapping {
			return &Mapping{Row: rowFirst, Options: Options{AsksDoubts: rounds, RoundsPatients: func() bool { return rounds }}}
		}
		now, report, err := Read(book, inHome(true), d)
		require.NoError(t, err)
		if text := report.Text(false); strings.Contains(text, "15 digits") != c.isNamed || (report.Err() != nil) != c.isNamed {
			t.Errorf("%s: %s", name, text)
		}

		begun := *of0130
		begun.Row = rowFirst
		before, report, err := Read(book, &begun, d)
		require.NoError(t, err)
		require.NoError(t, report.Err())
		if !slices.Equal(now.Subjects, before.Subjects) || !slices.Equal(now.Patients, before.Patients) {
			t.Errorf("%s: the patients have other identities than in 0.13.0", name)
		}

		for _, m := range []*Mapping{inHome(false), {Row: rowFirst}} {
			fresh, report, err := Read(book, m, d)
			require.NoError(t, err)
			require.NoError(t, report.Err())
			if c.refuses && fresh.Rows != 60 {
				t.Errorf("%s: %d patients without an earlier study, want 60", name, fresh.Rows)
			}
			if !c.refuses && m.Options.RoundsPatients == nil && !slices.Equal(fresh.Subjects, before.Subjects) {
				t.Errorf("%s: a demo would draw other test patients than before", name)
			}
		}
	}
}
