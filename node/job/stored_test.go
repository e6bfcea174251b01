package job

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/nodetest"
	"consilium/node/study"
)

func TestAStudyOf0120GoesOnWithItsValues(t *testing.T) {
	const dictionary = "[variable]\nweight = {label = 'Weight', unit = 'kg', range = [0, 300]}\nshock = {levels = ['0', '1']}\n" +
		"stay = {range = [0, 99]}\n"
	rows := "Weight (kg),Weight,shock,stay\n"
	for row := range 120 {
		rows += fmt.Sprintf("%d,%d,%d,%s\n", 50+row, 110+row, 1+row%2, []string{">30", "4", "50"}[row%3])
	}

	f := nodetest.Honest(t, 3)
	file := filepath.Join(t.TempDir(), "rows.csv")
	require.NoError(t, os.WriteFile(file, []byte(rows), 0o600))
	text := asking("", `nnet(stay > 30 ~ ., missing = "typical", simplify = TRUE, tolerant = TRUE)`)
	s, err := study.Parse([]byte(text), func(string) ([]byte, error) { return []byte(dictionary), nil })
	require.NoError(t, err)
	place := Place{Home: f.Homes[0], Roster: f.Roster, Self: 1}

	j, err := New(t.Context(), place, s, file)
	if err == nil || j.Fit.Undecided() != 2 {
		t.Fatalf("a new study gets %v, want decisions on shock and stay", err)
	}

	require.NoError(t, j.Table.Begin(j.dir()))
	if j, _ = New(t.Context(), place, s, ""); j.Fit.ColumnsOf("weight")[0] != "Weight (kg)" {
		t.Errorf("a study that this release has begun resumes with %q", j.Fit.ColumnsOf("weight"))
	}

	require.NoError(t, os.WriteFile(filepath.Join(j.dir(), "table-reader"), []byte("1"), 0o600))
	j, err = New(t.Context(), place, s, "")
	require.NoError(t, err)
	for name, want := range map[string]float64{"weight": 110, "shock": 1, "stay": 30} {
		if got := j.Patients.Columns[name][0]; got != want {
			t.Errorf("%s is %v, want %v", name, got, want)
		}
	}
}
