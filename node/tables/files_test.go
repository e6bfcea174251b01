package tables

import (
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
)

// A snapshot keeps the listing of a folder, and finds the images where the folder was last added.
func TestAFolderOfImagesIsTakenIn(t *testing.T) {
	home := t.TempDir()
	folder := filepath.Join(t.TempDir(), "scans")
	for _, finding := range []string{"normal", "effusion"} {
		require.NoError(t, os.MkdirAll(filepath.Join(folder, finding), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(folder, finding, "1.png"), nil, 0o600))
	}
	d, err := table.ParseDictionary([]byte("[variable]\nscan = { file = [\"png\"] }\nlabel = { levels = [\"normal\", \"effusion\"] }\n"))
	require.NoError(t, err)

	for _, place := range []string{folder, folder + "-moved"} {
		if place != folder {
			require.NoError(t, os.Rename(folder, place))
		}
		_, err := Add(t.Context(), home, place)
		require.NoError(t, err)

		snapshot, err := Current(t.Context(), home)
		require.NoError(t, err)
		m, err := snapshot.Mapping()
		require.NoError(t, err)
		rows, report, err := table.Open(t.Context(), m, d)
		require.NoError(t, err)
		require.NoError(t, report.Err())

		want := "scan,label\n" + place + "/effusion/1.png,effusion\n" + place + "/normal/1.png,normal\n"
		if got := string(rows.CSV([]string{"scan", "label"})); got != want {
			t.Errorf("a program gets\n%s", got)
		}
	}
}
