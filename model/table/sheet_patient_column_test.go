package table

import (
	"fmt"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// invent returns a table with a header and n rows.
func invent(header string, n int, row func(i int) string) string {
	var b strings.Builder
	b.WriteString(header + "\n")
	for i := range n {
		b.WriteString(row(i) + "\n")
	}
	return b.String()
}

const crpOnly = "[variable]\ncrp = { range = [0, 1000] }"

// TestPatientColumn checks which column is taken to identify patients, in tables of 60 rows.
func TestPatientColumn(t *testing.T) {
	for _, c := range []struct {
		header   string
		cells    func(i int) string
		column   string
		patients int
	}{
		{"patient_id", func(i int) string { return fmt.Sprint("a", i/30) }, "patient_id", 2},
		{"id", func(i int) string { return fmt.Sprint(i / 10) }, "id", 6},
		{"id,patient_id", func(i int) string { return fmt.Sprint(i, ",K", i/3) }, "patient_id", 20},
		{"case_id,Pat.-Nr.", func(i int) string { return fmt.Sprint(i/2, ",", i/4) }, "Pat.-Nr.", 15},
		{"STUDYID,SUBJID", func(i int) string { return fmt.Sprint("T1,", i/3) }, "SUBJID", 20},
		{"NHS Number", func(i int) string { return fmt.Sprint(943_000 + i/5) }, "NHS Number", 12},
		{"anything,redcap_event_name", func(i int) string { return fmt.Sprint(i/3, ",visit_", i%3) }, "anything", 20},
		{"patient_id,id", func(i int) string { return fmt.Sprint(i, ",", i%3) }, "patient_id", 60},
		{"mrn", func(i int) string { return []string{fmt.Sprint(i), "NA"}[i%2] }, "mrn", 60},
		{"study_id", func(int) string { return "T1" }, "", 60},
		{"patient", func(i int) string { return []string{"yes", "no"}[i%2] }, "", 60},
		{"hospital_id", func(i int) string { return fmt.Sprint(i % 3) }, "", 60},
	} {
		text := invent(c.header+",crp", 60, func(i int) string { return fmt.Sprint(c.cells(i), ",", i) })
		table, report := readText(t, crpOnly, "", text)
		if a := report.Account; a.Column != c.column || a.Patients != c.patients || table.CountPatients(nil) != c.patients {
			t.Errorf("%s: %s", c.header, a)
		}
		if asks := report.Err() != nil; asks != (c.patients < 60) {
			t.Errorf("%s: %v", c.header, report.Err())
		}
	}
}

func TestNoPatientColumn(t *testing.T) {
	text := invent("id,crp", 60, func(i int) string { return fmt.Sprint(i%3, ",", i) })
	table, report := readText(t, crpOnly, "patient = 'none'", text)
	require.NoError(t, report.Err())
	if table.CountPatients(nil) != 60 || !strings.Contains(report.Text(false), "60 patients (no column identifies them)") {
		t.Error(report.Text(false))
	}
}

// TestStoredTableKeepsItsRows checks that a snapshot of an earlier release is not asked about a column which that release ignored. Its
// patients are counted all the same, except in a study that has begun.
func TestStoredTableKeepsItsRows(t *testing.T) {
	text := invent("SUBJID,crp", 60, func(i int) string { return fmt.Sprint(i/3, ",", i) })
	for _, c := range []struct {
		stored         Storage
		row            string
		rows, patients int
		asks           bool
	}{
		{Snapshot, "", 60, 20, true},
		{Snapshot, rowFirst, 20, 20, false},
		{StoredEarlier, "", 60, 20, false},
		{StoredEarlier, rowFirst, 60, 60, false},
		{BegunEarlier, "", 60, 60, false},
	} {
		d, m := parse(t, crpOnly, "")
		m.Stored = c.stored
		m.Row = c.row
		table, report, err := Read([]byte(text), m, d)
		require.NoError(t, err)
		if table.Rows != c.rows || table.CountPatients(nil) != c.patients || (report.Err() != nil) != c.asks {
			t.Errorf("%+v: %s", c, report.Text(false))
		}
	}
}

// TestMergedRows puts together patients whose values REDCap spreads over events.
func TestMergedRows(t *testing.T) {
	const dictionary = `[variable]
age = { range = [0, 120], missing = [999] }
died = { levels = ["no", "yes"] }`
	const text = `study_id,redcap_event_name,age,died
7,baseline,61,
8,baseline,999,
7,month_3,62,yes
8,month_3,45,
9,baseline,,
`
	table, report := readText(t, dictionary, "row = 'merge'\nrecode.died = { '' = 'no' }", text)
	require.NoError(t, report.Err())
	if got, want := string(table.CSV([]string{"age", "died"})), "age,died\n61,yes\n45,no\n,no\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}

	first, _ := readText(t, dictionary, "row = 'first'", text)
	if fmt.Sprint(table.Patients, table.Subjects) != fmt.Sprint(first.Patients, first.Subjects) {
		t.Error("a merged patient is not the one of the first row")
	}
	const want = "6 rows in the file: 3 patients (by column study_id), 1 with the columns' names (line 1), 2 merged into the " +
		"patient's first row (lines 4, 5)"
	if got := report.Account.String(); got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestTextOfOnePatientStays(t *testing.T) {
	text := invent("patient_id,crp", 60, func(i int) string {
		if i < 6 {
			return "0,porphyria"
		}
		return fmt.Sprint(i/6, ",", i)
	})
	if _, report := readText(t, crpOnly, "row = 'all'", text); strings.Contains(report.Text(false), "porphyria") || report.Err() == nil {
		t.Error(report.Text(false))
	}
}

func TestIdentifier(t *testing.T) {
	const dictionary = "[variable]\nward = { identifier = true }\n"
	table, report := readText(t, dictionary, "", "ward,x\nK-77,1\n042,1\nNA,1\n42,1\nK-77,1\n")
	require.NoError(t, report.Err())
	if got, want := fmt.Sprint(table.Columns["ward"]), "[0 1 NaN 3 0]"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}

	for _, use := range []string{"twice = { range = [0, 9], value = '2 * ward' }", "[population]\nfirst = 'ward == 0'"} {
		_, err := ParseDictionary([]byte(dictionary + use))
		if want := "is an identifier"; err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want an error with %q", use, err, want)
		}
	}

	encoded, err := table.Dictionary.MarshalJSON()
	require.NoError(t, err)
	var decoded Dictionary
	require.NoError(t, decoded.UnmarshalJSON(encoded))
	if !decoded.Find("ward").Identifier {
		t.Errorf("%s", encoded)
	}
}

func TestAStatisticalQuestionAsksAboutRepeatedPatients(t *testing.T) {
	for name, c := range map[string]struct {
		rows, further       int
		dictionary, mapping string
		options             Options
		asks                bool
	}{
		"a tenth":               {100, 10, "", "", Options{AsksDoubts: true, HasStatistics: true}, true},
		"four rows":             {100, 4, "", "", Options{AsksDoubts: true, HasStatistics: true}, false},
		"one in a hundred":      {1000, 10, "", "", Options{AsksDoubts: true, HasStatistics: true}, false},
		"decided":               {100, 10, "", "row = 'all'", Options{AsksDoubts: true, HasStatistics: true}, false},
		"with an identifier":    {100, 10, "\nmrn = { identifier = true }", "", Options{AsksDoubts: true, HasStatistics: true}, false},
		"a training":            {100, 10, "", "", Options{AsksDoubts: true}, false},
		"a study that is begun": {100, 10, "", "", Options{HasStatistics: true}, false},
	} {
		text := invent("mrn,crp", c.rows, func(i int) string { return fmt.Sprint(i%(c.rows-c.further), ",", i%97) })
		d, m := parse(t, crpOnly+c.dictionary, c.mapping)
		m.Options = c.options
		_, report, err := Read([]byte(text), m, d)
		require.NoError(t, err)
		if asks := strings.Contains(fmt.Sprint(report.Err()), "which row counts?"); asks != c.asks {
			t.Errorf("%s: asks = %v, want %v: %s", name, asks, c.asks, report.Text(false))
		}
	}
}
