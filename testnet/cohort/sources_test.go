package cohort

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"consilium/internal/test/require"
)

func TestASpooledTableIsReadOnceAndKeepsItsHospital(t *testing.T) {
	const rows = "Alter\n30\n40\n50\n"
	dir := t.TempDir()
	at := func(name string) string { return filepath.Join(dir, name) }
	for name, text := range map[string]string{
		"chur.csv":  "age\n60\n",
		"export.sh": "echo started >>log; printf '" + rows + "'\n",
		"bern.toml": "command = ['sh', 'export.sh']\ncolumn.age = 'Alter'\n",
		"d.toml":    "variable.age = { range = [0, 120] }\n",
	} {
		require.NoError(t, os.WriteFile(at(name), []byte(text), 0o600))
	}

	require.NoError(t, syscall.Mkfifo(at("aachen.csv"), 0o600))
	written := make(chan error, 1)
	go func() { written <- os.WriteFile(at("aachen.csv"), []byte("age\n20\n25\n"), 0o600) }()

	files, err := Spool(t.Context(), t.TempDir(), []string{at("aachen.csv"), at("bern.toml"), at("chur.csv")})
	require.NoError(t, err)
	require.NoError(t, <-written)
	require.NoError(t, os.Remove(at("aachen.csv"))) // so that a second reading fails, and does not wait
	if files[2] != at("chur.csv") {
		t.Errorf("a plain file is copied to %s", files[2])
	}

	for range 2 {
		c, err := readAndDeal(t.Context(), at("d.toml"), files, 0, Asked{})
		require.NoError(t, err)
		ages := fmt.Sprint(c.Tables[0].Columns["age"], c.Tables[1].Columns["age"])
		if !slices.Equal(c.Names, []string{"aachen", "bern", "chur"}) || ages != "[20 25] [30 40 50]" {
			t.Errorf("the hospitals %v have the ages %s", c.Names, ages)
		}
	}
	if log, err := os.ReadFile(at("log")); string(log) != "started\n" {
		t.Errorf("the command's log has %q, want one start: %v", log, err)
	}
}
