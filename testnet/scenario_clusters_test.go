package testnet

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/testnet/cohort"
)

// TestClustersAreDealtWhole deals one table whose 20 patients have three rows each, and a number that is a text.
func TestClustersAreDealtWhole(t *testing.T) {
	text := "Animal,y,x\n"
	for i := range 60 {
		text += fmt.Sprintf("K-%d,%d,%d\n", i/3, i*i%17, i%7)
	}
	file := filepath.Join(t.TempDir(), "visits.csv")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))

	for _, question := range []string{"lmer(y ~ x + (1 | animal))", "lm(y ~ x, cluster = animal)"} {
		asked := cohort.Asked{Variables: []string{"y", "x", "animal"}, Questions: []string{question}}
		c, err := cohort.FromFiles(t.Context(), "", []string{file}, 4, asked)
		require.NoError(t, err)

		owner := map[float64]int{}
		for h, rows := range c.Tables {
			for _, animal := range rows.Columns["animal"] {
				if other, seen := owner[animal]; seen && other != h {
					t.Fatalf("%s: hospitals %d and %d share a cluster", question, other, h)
				}
				owner[animal] = h
			}
		}
		if len(owner) != 20 || strings.Contains(c.Drafted, "K-") || !strings.Contains(c.Notes[0], "61 rows in the file") {
			t.Errorf("%s: %d clusters; %s; %q", question, len(owner), c.Drafted, c.Notes)
		}
	}
}
