package table

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// A demo names its variables as their headers, and `predict` reads new patients leniently by those that the model has kept.
func TestPredictionsReadTheDraftedColumn(t *testing.T) {
	for _, header := range []string{"Weight (kg),Weight", "Weight (kg),weight", "Weight,Weight (kg)", "Weight (kg),WEIGHT", "Age,age"} {
		text := header + "\n"
		for i := range 40 {
			text += fmt.Sprintf("%d,%d\n", 50+i%17, 51+i%13)
		}
		m := &Mapping{File: filepath.Join(t.TempDir(), "ward.csv")}
		require.NoError(t, os.WriteFile(m.File, []byte(text), 0o600))
		drafted, _, _, _, err := Together(t.Context(), []*Mapping{m}, nil)
		require.NoError(t, err)

		lenient := &Mapping{File: "new.csv", Lenient: true}
		for at, v := range drafted.Variables {
			for _, d := range []*Dictionary{drafted, drafted.Only([]string{v.Name})} {
				rows, _, err := Read([]byte(text), lenient, d)
				require.NoError(t, err)
				if got, want := rows.Columns[v.Name][0], float64(50+at); got != want {
					t.Errorf("%s: of %d variables, %s is %v, want %v", header, len(d.Variables), v.Name, got, want)
				}
			}
		}

		if twin, found := strings.CutPrefix(header, "Weight (kg),"); found && twin != "weight" {
			_, report, err := Read([]byte(twin+"\n55\n60\n"), lenient, drafted)
			require.NoError(t, err)
			if report.Err() == nil {
				t.Errorf("%s: the column %s is read for both variables", header, twin)
			}
		}
	}
}
