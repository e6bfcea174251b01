package table

import (
	"fmt"
	"testing"

	"consilium/internal/test/require"
)

func TestARepeatedRecordNumberIsAskedAboutButNotUsed(t *testing.T) {
	for _, c := range []struct {
		header, format string
		distinct       int
		mapping        string
		isAsked        bool
	}{
		{"MRD No.", "23%04d", 190, "", true},
		{"UHID", "A-%05d", 60, "", true},
		{"Reg no", "%d", 150, "", true},
		{"patient_id", "%d", 30, "patient = 'id'", false},
		{"MRD No.", "23%04d", 190, "patient = 'none'", false},
		{"MRD No.", "23%04d", 200, "", false},
		{"Lymph node number", "%d", 25, "", false},
		{"uric_acid", "%d", 150, "", false},
		{"surgeon_id", "23%04d", 30, "", false},
		{"Exhaled NO", "%d.5", 150, "", false},
	} {
		text := "id," + c.header + "\n"
		for row := range 200 {
			text += fmt.Sprintf("%d,"+c.format+"\n", row, row%c.distinct)
		}
		m, err := ParseMapping([]byte("file = 'rows.csv'\n" + c.mapping))
		require.NoError(t, err)
		m.Options.AsksDoubts = true
		_, report, err := Read([]byte(text), m, &Dictionary{})
		require.NoError(t, err)

		if (report.Err() != nil) != c.isAsked || c.mapping == "" && report.Account.Patients != 200 {
			t.Errorf("%+v: got %s", c, report.Text(false))
		}
	}
}
