package service

import (
	"testing"

	"consilium/model/table"
	"consilium/node/job"
)

func TestApproversReadRowsAndPatients(t *testing.T) {
	for _, c := range []struct {
		subjects []uint64 // of the rows that the study uses
		patients int      // of the table's six rows
		want     string
	}{
		{[]uint64{1, 1, 2, 2, 3, 3}, 3, "6 rows of 3 patients."},
		{[]uint64{1, 1, 2}, 3, "3 rows of 2 patients, out of 6 rows of 3 patients."},
		{[]uint64{1, 2, 3}, 6, "3 of 6 patients."},
	} {
		j := &job.Job{
			Rows: 6, Used: len(c.subjects), Fit: &table.Report{Account: &table.Account{Patients: c.patients}},
			Patients: &table.Table{Rows: len(c.subjects), Subjects: c.subjects, Repeats: c.patients < 6},
		}
		if got := describePatients(j); got != c.want {
			t.Errorf("%q, want %q", got, c.want)
		}
	}
}
