package table

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func fileWith(t *testing.T, name, text string) *Mapping {
	t.Helper()
	m := &Mapping{File: filepath.Join(t.TempDir(), name)}
	require.NoError(t, os.WriteFile(m.File, []byte(text), 0o600))
	return m
}

// drafted returns all that Describe writes and prints, with single blanks.
func drafted(t *testing.T, text string) string {
	t.Helper()
	draft, err := Describe(t.Context(), fileWith(t, "ward.csv", text), nil)
	require.NoError(t, err)
	_, err = ParseDictionary([]byte(draft.Dictionary))
	require.NoError(t, err)

	_, table, _ := strings.Cut(draft.Table, "ward.csv") // the folder's name has digits
	return strings.Join(strings.Fields(draft.Dictionary+table+draft.Report.Text(false)+fmt.Sprint(draft.LeftOut)), " ")
}

// TestDraftHasNoPatientsValue drafts tables of 20 patients with six rows each, with and without a column that is known to identify them.
func TestDraftHasNoPatientsValue(t *testing.T) {
	columns := []struct {
		name, secret string
		cell         func(patient int) string
	}{
		{"insurance_number", "X55", func(p int) string { return fmt.Sprint("X55", 1_000_000+p) }},
		{"contact", "@", func(p int) string { return fmt.Sprintf("p%d@example.org", p) }},
		{"surname", "Meier", func(p int) string { return fmt.Sprint("Meier", string(rune('a'+p))) }},
		{"case_no", "880", func(p int) string { return fmt.Sprint(880_000 + 7*p) }},
		{"admitted", "2567", func(p int) string { return fmt.Sprintf("%d-03-%02d", []int{2567, 2024}[min(p, 1)], 1+p) }},
		{"diagnosis", "porphyria", func(p int) string { return []string{"porphyria", "gout", "asthma"}[min(p, 1+p%2)] }},
		{"rare_test", "73", func(p int) string { return []string{"73.1", "73.2", ""}[min(p, 2)] }},
	}
	for i, c := range columns {
		for _, known := range []bool{true, false} {
			if !known && i > 3 { // these take a column that identifies patients
				continue
			}
			header := map[bool]string{true: "patient_id", false: "ward"}[known] + ",crp," + c.name
			text := invent(header, 120, func(i int) string {
				return fmt.Sprint(map[bool]string{true: fmt.Sprint("PAT-", i/6), false: "north"}[known], ",", i%50, ",", c.cell(i/6))
			})
			if got := drafted(t, text); strings.Contains(got, c.secret) || strings.Contains(got, "PAT-") {
				t.Errorf("%s: %s", header, got)
			}
		}
	}
}

// TestGuessKeepsValues checks what a column x of 60 rows becomes.
func TestGuessKeepsValues(t *testing.T) {
	cycle := func(texts ...string) func(int) string { return func(i int) string { return texts[i%len(texts)] } }
	for name, c := range map[string]struct {
		cell          func(i int) string
		want, without string
	}{
		"stages": {cycle("1", "2", "1", "2", "4", "4", "1", "2", "3a", "3b"),
			`levels = ["1", "2", "3a", "3b", "4"] }`, "decide"},
		"grades": {cycle("0", "1", "2", "0", "1", "3+"), `levels = ["0", "1", "2", "3+"]`, "decide"},
		"diagnoses": {cycle("428.0", "250.00", "401.9", "38.9", "V45.81"),
			`["38.9", "250.00", "401.9", "428.0", "V45.81"]`, "x = { label = \"x\", range"},
		"many diagnoses": {func(i int) string { return []string{fmt.Sprint(400+i, ".1"), fmt.Sprint("V", i)}[i%10/9] },
			"it holds codes", "x = {"},
		"numbers as levels": {cycle("10 mg", "5 mg", "20 mg"), `levels = ["5 mg", "10 mg", "20 mg"]`, "decide"},
		"a typing mistake":  {func(i int) string { return []string{"6a", fmt.Sprint(20 + i%50)}[min(i, 1)] }, "range = [10, 70]", "levels"},
		"shifted dates": {func(i int) string { return fmt.Sprint(2100+2*i, "-05-06") },
			"range = [2100-01-01, 2219-01-01] }", "is missing"},
		"no end": {cycle("2024-01-05", "2999-12-31"), `missing = ["2999-12-31"]`, "decide"},
		"beyond a limit": {func(i int) string { return []string{fmt.Sprint(30 + i), ">90"}[i%2] },
			`">90" in 30 rows is not a number, but beyond a limit of measurement: choose a number in table.toml, such as the limit: ` +
				`recode.x = { ">90" = 90 }`, "…"},
		"sorted by it":       {func(i int) string { return fmt.Sprint(5 + i*i) }, "range = [0, 4000]", "identifier"},
		"alive and dead":     {cycle("Deceased", "Living"), `levels = ["Living", "Deceased"] }`, "decide"},
		"words of any order": {cycle("poor", "good"), "decide the levels of x are in the order of the alphabet", "range = [0, 1]"},
	} {
		got := drafted(t, invent("x,y", 60, func(i int) string { return fmt.Sprint(c.cell(i), ",", i%7) }))
		if !strings.Contains(got, c.want) || strings.Contains(got, c.without) {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestExcelsDays(t *testing.T) {
	text := invent("admitted,y", 30, func(i int) string { return fmt.Sprint(45_800+i*7%23, ",1") })
	_, report := readText(t, "[variable]\nadmitted = { range = [2020-01-01, 2030-01-01] }", "", text)
	if err, want := report.Err(), "an Excel serial number"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
	if got, want := drafted(t, text), "may hold Excel's numbers of days"; !strings.Contains(got, want) {
		t.Errorf("got %v, want it to contain %q", got, want)
	}
}

func TestMostlyMissingAtOneHospital(t *testing.T) {
	table := func(missing int) string {
		return invent("crp,day", 20, func(i int) string {
			if i < missing {
				return "NA,NA"
			}
			return fmt.Sprintf("%d.5,2024-01-%02d", i, 1+i)
		})
	}
	d, _, _, left := together(t, table(0), table(16), table(20))
	crp := d.Find("crp")
	day := d.Find("day")
	if crp == nil || crp.Levels != nil || day == nil || !day.Date {
		t.Error(left)
	}
}

func TestDraftedCluster(t *testing.T) {
	m := fileWith(t, "ward.csv", invent("Patient,y", 30, func(i int) string { return fmt.Sprint("K-", i/2, ",", i%7) }))
	m.Clusters = []string{"patient"}
	d, tables, _, _, err := Together(t.Context(), []*Mapping{m}, nil)
	require.NoError(t, err)
	if v := d.Called("patient"); v == nil || !v.Identifier || fmt.Sprint(tables[0].Columns[v.Name][:5]) != "[0 0 1 1 2]" {
		t.Error(d.Variables)
	}
}

func TestCommandStaysInItsFolder(t *testing.T) {
	folder := filepath.Dir(fileWith(t, "export.csv", "crp\n1\n").File)
	m := &Mapping{Command: []string{"cat", "export.csv"}, Folder: folder}
	drafts := filepath.Join(folder, "my drafts")
	require.NoError(t, os.Mkdir(drafts, 0o700))
	require.NoError(t, m.In(drafts))

	d, _ := parse(t, crpOnly, "")
	draft, err := Describe(t.Context(), m, d)
	require.NoError(t, err)
	written, err := ParseMapping([]byte(draft.Table))
	require.NoError(t, err)
	written.Folder = drafts
	_, err = written.Load(t.Context())
	require.NoError(t, err)
}
