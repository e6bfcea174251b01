package table

import (
	"fmt"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func TestADateThatFallsWithinPatientsIsNamed(t *testing.T) {
	for _, c := range []struct{ row, visits, want string }{
		{"first", "2024-09-10 2024-03-10", `the date seen falls from row to row in most patients, so row = "first" takes their newest row`},
		{"last", "10.09.2024 11.03.2024", `row = "last" takes their oldest row`},
		{"first", "03/25/2024 02/26/2024", "newest row"},
		{"first", "01/02/2024 02/01/2024 03/25/2024", ""},
		{"first", "2024-03-10 2024-09-10", ""},
		{"first", "2024-03-10 2024-03-10", ""},
		{"first", "9 3", ""},
	} {
		rows := "patient_id,seen,age\n"
		for patient := range 20 {
			for visit := range strings.FieldsSeq(c.visits) {
				rows += fmt.Sprintf("P%d,%s,50\n", patient, visit)
			}
		}
		d, m := parse(t, "[variable]\nage = { range = [0, 100] }", fmt.Sprintf("row = %q", c.row))
		_, report, err := Read([]byte(rows), m, d)
		require.NoError(t, err)

		notes := strings.Join(report.Notes(nil), "\n")
		if strings.Contains(notes, "falls") != (c.want != "") || !strings.Contains(notes, c.want) ||
			!strings.Contains(notes, "in the order of the file") || report.Err() != nil {
			t.Errorf("%+v: got %q and the error %v", c, notes, report.Err())
		}
	}
}
