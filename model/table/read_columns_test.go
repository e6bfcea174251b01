package table

import (
	"fmt"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

func TestAColumnInDoubtIsNamed(t *testing.T) {
	for _, c := range []struct{ header, mapping, want string }{
		{"Weight,WEIGHT", "", `weight: its column is ambiguous, since "Weight" and "WEIGHT" fit equally well`},
		{"Weight (kg),weight", "", `"Weight (kg)" and "weight" fit equally well`},
		{"Weight (st),dose", "", `"Weight (st)" has another unit`},
		{"Weight (g),dose", "", "column.weight = \"`Weight (g)` / 1000\""},
		{"Gewicht,age", "column.dose = 'Gewicht'", `column.weight = "…"`},
		{"weight,age", "column.dose = 'weight'", "<nil>"},
	} {
		d, m := parse(t, "[variable]\nweight = {label = 'Weight', unit = 'kg', range = [0, 200]}\ndose = {range = [0, 200]}", c.mapping)
		_, report, err := Read([]byte(c.header+"\n70,71\n80,81\n"), m, d)
		require.NoError(t, err)
		if got := fmt.Sprint(report.Err()); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %s", c.header, got, c.want)
		}
	}
}

func TestAStudyAsksAboutTheDecimalCommaOfUnusedColumns(t *testing.T) {
	d, m := parse(t, "[variable]\ngrams = {range = [0, 6000]}", "")
	_, report, err := Read([]byte("grams\tph\n3.882\t7,3\n2.950\t7,4\n"), m, d)
	require.NoError(t, err)
	if got := fmt.Sprint(report.Err()); !strings.Contains(got, `decimal = ","`) {
		t.Errorf("got %s, want a decision on the decimal mark", got)
	}
}
