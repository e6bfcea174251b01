package tables

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/xuri/excelize/v2"

	"consilium/internal/test/require"
	"consilium/model/table"
)

// addWorkbook imports 40 patients whose numbers rise in equal steps.
func addWorkbook(t *testing.T, home string, first, step int64) Table {
	book := excelize.NewFile()
	require.NoError(t, book.SetSheetRow("Sheet1", "A1", &[]any{"patient_id", "age"}))
	for i := range int64(40) {
		require.NoError(t, book.SetSheetRow("Sheet1", fmt.Sprint("A", i+2), &[]any{first + i*step, 30 + i*7%50}))
	}
	file := filepath.Join(t.TempDir(), "export.xlsx")
	require.NoError(t, book.SaveAs(file))

	added, err := Add(t.Context(), home, file)
	require.NoError(t, err)
	return added.Table
}

func TestOnlyAHomeThatHasUsedRoundedNumbersKeepsThem(t *testing.T) {
	const long = 2026010100000001
	for name, c := range map[string]struct {
		first                int64  // of the patients in an earlier study
		reader               string // of that study
		isRemoved, isRefused bool
	}{
		"rounded by 0.13.0":    {long, "2", false, true},
		"rounded by 0.14.0":    {long, "3", false, true},
		"short numbers":        {1001, "3", false, false},
		"an unknown snapshot":  {1001, "3", true, true},
		"all digits, and gone": {long, "4", true, false},
	} {
		home := t.TempDir()
		earlier, later := filepath.Join(home, "studies", "a"), filepath.Join(home, "studies", "b")
		used := addWorkbook(t, home, c.first, 100)
		require.NoError(t, used.Begin(earlier))
		require.NoError(t, os.WriteFile(filepath.Join(earlier, readerFile), []byte(c.reader), 0o600))
		current := addWorkbook(t, home, long, 1)
		if c.isRemoved {
			require.NoError(t, os.RemoveAll(used.Folder))
		}

		check := func(study string) {
			found, _, err := For(t.Context(), home, study, "")
			require.NoError(t, err)
			m, err := found.Mapping()
			require.NoError(t, err)
			rows, report, err := table.Open(t.Context(), m, &table.Dictionary{})
			require.NoError(t, err)
			if patients := rows.CountPatients(nil); (report.Err() != nil) != c.isRefused || (patients < 40) != c.isRefused {
				t.Errorf("%s: %d of 40 patients and the error %v, want a refusal: %v", name, patients, report.Err(), c.isRefused)
			}
		}
		check(later)

		require.NoError(t, current.Begin(later))
		require.NoError(t, os.RemoveAll(used.Folder))
		check(later)
		check(filepath.Join(home, "studies", "c"))
	}
}
