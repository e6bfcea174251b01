package job

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
	"consilium/node/budget"
	"consilium/node/tables"
)

func TestOnlyPrivateStudiesLeaveOutReturningPatients(t *testing.T) {
	const private = "\n[privacy]\nepsilon = 1\n"
	for text, want := range map[string]int{
		asking("", "table1(age)"): 100, asking(private, "table1(age)"): 90, taskStudy + private: 90,
	} {
		earlier, _ := jobOf(t, "", text) // noise refuses its repeated rows

		rows := "id,age,days,Serology,nights\n"
		for i := range 100 { // the first ten return
			rows += fmt.Sprintf("%d,%d,%d,no,%d\n", 1050+i, 20+i%60, i%20, i%12)
		}
		require.NoError(t, os.WriteFile(filepath.Join(earlier.Home, "rows.csv"), []byte(rows), 0o600))
		var cohort *budget.Declaration
		added, err := tables.Import{Admit: func(m *table.Mapping) (err error) {
			cohort, err = budget.Admit(t.Context(), earlier.Home, m)
			return err
		}}.Add(t.Context(), earlier.Home)
		require.NoError(t, err)
		require.NoError(t, cohort.Record(added.Table.Hash, "Ada"))

		j, err := New(t.Context(), earlier.Place, earlier.Study, "")
		if err != nil || j.Used != want || j.Rows != 100 || j.Returning != 100-want {
			t.Errorf("%s uses %d of %d rows, and leaves out %d; want %d used: %v", text, j.Used, j.Rows, j.Returning, want, err)
		}
	}
}
