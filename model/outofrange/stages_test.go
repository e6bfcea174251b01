package outofrange

import (
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
)

// readStaged reads rows with a stage that is coded 0, 1, 2 or 9, and a flag.
func readStaged(t *testing.T, rows string) *table.Table {
	t.Helper()
	d, err := table.ParseDictionary([]byte("[variable]\nstage = { levels = ['0', '1', '2', '9'] }\nspread = { levels = ['no', 'yes'] }"))
	require.NoError(t, err)

	m := &table.Mapping{Options: table.Options{Tolerance: &table.Tolerance{}}}
	read, _, err := table.Read([]byte("stage,spread\n"+rows), m, d)
	require.NoError(t, err)
	return read
}

func TestAHospitalWhoseFlagDepartsFromItsStageHasToConsent(t *testing.T) {
	const (
		ordered = `, ordered = list("stage" = c("0", "1", "2")))`
		lost    = "nnet(y ~ . - spread" + ordered
		merged  = `nnet(y ~ ., merged = list("stage" = c("0", "2")), merged_by = list("stage" = c("spread"))` + ordered
	)
	for _, c := range []struct{ call, rows, want string }{
		{lost, "2,yes\n,yes\n", "Stage is missing in 10 rows with Spread = yes,"},
		{lost, ",yes\n", "Stage is missing in 10 rows with Spread = yes,"},
		{lost, "2,yes\n,no\n", ""},
		{lost, "0,yes\n,yes\n", ""},
		{merged, "2,yes\n,yes\n", ""},
		{merged, "2,no\n0,yes\n", "Stage: the model tells 0 and 2 apart only by Spread,"},
	} {
		read := readStaged(t, strings.Repeat("0,no\n0,no\n1,no\n"+c.rows, 10))
		got := ""
		for _, merged := range FindMergedStages(read, []string{c.call}) {
			got += merged.Warning
		}
		if !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
