package testnet

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/study"
	"consilium/testnet/rehearsal"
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
		m := Manifest{Data: file, LiftRules: true, Study: study.Study{Analysis: map[string]string{"q": question}}}
		c := prepared(t, m, rehearsal.Demo{}).cohort

		// Each hospital numbers its own identifiers, so a divided cluster would count twice.
		clusters := 0
		for _, rows := range c.Tables {
			clusters += len(slices.Compact(slices.Sorted(slices.Values(rows.Columns["Animal"]))))
		}
		if clusters != 20 || strings.Contains(c.Drafted, "K-") || !strings.Contains(c.Notes[0], "61 rows in the file") {
			t.Errorf("%s: %d clusters; %s; %q", question, clusters, c.Drafted, c.Notes)
		}
	}
}
