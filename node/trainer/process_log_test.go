package trainer

import (
	"fmt"
	"path/filepath"
	"testing"

	"consilium/internal/base/durable"
	"consilium/internal/test/require"
)

func TestALogOutlivesAFullDisk(t *testing.T) {
	dir := t.TempDir()
	log, err := OpenLog(filepath.Join(dir, "log"))
	require.NoError(t, err)
	defer log.Close()

	var line string
	defer durable.SimulateFull(dir, func(string) bool { return line == "two" })()
	for _, line = range []string{"one", "two", "three"} {
		_, err := fmt.Fprintln(log, line)
		require.NoError(t, err)
	}

	if got, want := Last(log.Name(), 3), "one\nthree"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
