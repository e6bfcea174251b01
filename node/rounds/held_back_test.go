package rounds

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
	"consilium/node/study"
)

func TestAPatientsRowsAreHeldBackTogether(t *testing.T) {
	const patients, visits = 300, 4
	text := []byte("patient_id,age,died\n")
	for row := range patients * visits {
		text = fmt.Appendf(text, "P%d,%d,%d\n", row%patients, 40+row/patients, row%2)
	}
	file := filepath.Join(t.TempDir(), "visits.csv")
	require.NoError(t, os.WriteFile(file, text, 0o600))

	const asks = "name = \"n\"\ndictionary = \"d.toml\"\n[analysis]\nq = \"nnet(died ~ age)\"\n"
	s, err := study.Parse([]byte(asks), func(string) ([]byte, error) {
		return []byte("[variable]\nage = { range = [18, 110] }\ndied = { levels = [\"0\", \"1\"] }\n"), nil
	})
	require.NoError(t, err)
	rows, _, err := table.Open(t.Context(), &table.Mapping{File: file, Row: "all"}, s.Variables())
	require.NoError(t, err)
	work, err := (&Sums{home: t.TempDir(), table: file, study: s}).Limited(Questions{Ask: s.Questions(), Rows: rows, Hospitals: 4})
	require.NoError(t, err)

	held := work.(Questions).Rows.HeldBack
	sides := map[bool]bool{}
	for row := range held {
		sides[held[row]] = true
		if held[row] != held[row%patients] {
			t.Fatalf("patient %d is both trained and tested on", row%patients)
		}
	}
	if len(sides) != 2 {
		t.Errorf("all %d rows are on one side", len(held))
	}
}
