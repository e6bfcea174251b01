package archtest

import (
	"bytes"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/module"
	"consilium/internal/test/require"
)

// A program that only sums vectors links no statistics, no study file and no trainer, not even through other packages.
func TestSecureAggregationStandsAlone(t *testing.T) {
	const start, maxLines = "node/secagg", 45_000
	forbidden := []string{"model", "node/study", "node/trainer", "protocol/spdz"}

	root := module.Root(t)
	imports := shippedImports(t, root)
	files := map[string][]string{} // by package
	for file := range imports {
		files[path.Dir(file)] = append(files[path.Dir(file)], file)
	}

	lines := 0
	seen := map[string]bool{start: true}
	for queue := []string{start}; len(queue) > 0; queue = queue[1:] {
		for _, file := range files[queue[0]] {
			source, err := os.ReadFile(filepath.Join(root, file))
			require.NoError(t, err)
			lines += bytes.Count(source, []byte("\n"))

			for _, imported := range imports[file] {
				switch dir, ours := strings.CutPrefix(imported, "consilium/"); {
				case ours && banned(dir, forbidden):
					t.Errorf("%s imports %s, and %s must stand without it", file, imported, start)
				case ours && !seen[dir]:
					seen[dir] = true
					queue = append(queue, dir)
				}
			}
		}
	}

	t.Logf("%s links %d packages with %d lines", start, len(seen), lines)
	if !seen["node/internal/driver"] || lines > maxLines {
		t.Errorf("%s has to run on the driver, with at most %d lines", start, maxLines)
	}
}
