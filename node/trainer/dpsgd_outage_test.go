package trainer

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
	"consilium/node/health"
)

// scans returns a hospital whose patients have some rows each, with a file in each row, followed by 20 patients without a file.
// The masks of all lie on another disk, which stays.
func scans(t *testing.T, patients, rowsEach int) (cfg Config, files []string) {
	folder := t.TempDir()
	rows := &table.Table{Dictionary: &table.Dictionary{Variables: []table.Variable{{Name: "scan", File: []string{"png"}}, {Name: "mask", File: []string{"png"}}}}}
	var column []float64
	for row := range patients * rowsEach {
		files = append(files, filepath.Join(folder, fmt.Sprint(row, ".png")))
		require.NoError(t, os.WriteFile(files[row], nil, 0o600))
		column = append(column, float64(row))
		rows.Subjects = append(rows.Subjects, uint64(row/rowsEach))
	}
	for i := range 20 {
		column = append(column, math.NaN())
		rows.Subjects = append(rows.Subjects, uint64(patients+i))
	}

	rows.Rows = len(column)
	rows.Columns = map[string][]float64{"scan": column, "mask": column}
	rows.Files = map[string][]string{"scan": files, "mask": slices.Repeat([]string{t.TempDir()}, len(files))}
	cfg.SetTable(rows, []string{"mask", "scan"}, make([]bool, rows.Rows))
	return cfg, files
}

func TestNoSinglePatientDecidesThatAPrivateStepIsAnOutage(t *testing.T) {
	for _, c := range []struct {
		patients, rowsEach int
		lost               int // files, from the first on
		isOutage           bool
	}{
		{10, 1, 10, true}, {100, 2, 200, true},
		{10, 1, 0, false}, {10, 1, 1, false}, {10, 1, 9, false}, {100, 1, 90, false},
		{9, 1, 9, false}, {9, 5, 45, false}, {0, 1, 0, false},
	} {
		cfg, files := scans(t, c.patients, c.rowsEach)
		for _, file := range files[:c.lost] {
			require.NoError(t, os.Remove(file))
		}
		for _, probed := range cfg.probedFiles() {
			if len(probed) > maxProbedPatients {
				t.Errorf("%+v: %d files are looked for", c, len(probed))
			}
		}

		// There is no program, so a step that passes the check fails for another reason.
		p := privatePlan(t, nil)
		cfg.Number = 1
		cfg.Folder = t.TempDir()
		counted := privateRound(t, p, p.initialState(floats(0, 0, 0, 0, 0)), 0, 1, 2, 3)
		update, err := New(t.Context(), p, cfg).UpdateSampled(counted, [32]byte{})
		_, isHeld := errors.AsType[*health.OutageError](err)
		if update != nil || errors.Is(err, errFilesGone) != c.isOutage || c.isOutage && !isHeld || strings.Contains(err.Error(), ".png") {
			t.Errorf("%+v: got the error %v", c, err)
		}
	}
}
