package mappings

import (
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
)

func TestWhatAnExportWouldLose(t *testing.T) {
	before := []string{"id", "weight", "kg", "height", "Sex (code)"}
	for _, c := range []struct {
		mapping string
		export  string
		misfit  string
		changed []string // if the mapping were dropped
	}{
		{"patient = 'id'", "weight,kg\n1,2\n", `lacks the column "id"`, nil},
		{"separator = ';'", "a,b\n1,2\n", "has other columns", nil},
		{"column.mass = 'kg'\ncolumn.other = 'absent'", "kg,ward\n1,2\n", "", nil},
		{"column.bmi = 'kg / height^2'", "kg,id\n1,2\n", `lacks the column "height"`, nil},
		{"column.mass = 'weight * 0.45'", "weight,id\n1,2\n", "", []string{"weight"}},
		{"column.weight = 'kg'", "weight,id\n1,2\n", `lacks the column "kg"`, []string{"weight"}},
		{"recode.sex = { 1 = 'f' }", "sex,id\n1,2\n", `lacks the column "Sex (code)"`, []string{"sex"}},
		{"missing = ['-9', 'n/a']", "kg,height\n-9,n/a\n3,4\n", "", []string{"kg"}},
	} {
		m, err := table.ParseMapping([]byte(c.mapping))
		require.NoError(t, err)
		now := linesOf([]byte(c.export), table.Mapping{}, table.MostRows)

		misfit := describeMisfit(m, before, now.Names)
		changed := changedColumns(m, before, now)
		if misfit != c.misfit || !slices.Equal(changed, c.changed) {
			t.Errorf("%s on %q: %q and %q, want %q and %q", c.mapping, strings.Join(now.Names, ","), misfit, changed, c.misfit, c.changed)
		}
	}
}
