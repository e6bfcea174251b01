package archtest

import (
	"path"
	"strings"
	"testing"

	"consilium/internal/test/module"
)

// A program that only sums vectors links no statistics, no study file and no trainer, not even through other packages.
func TestSecureAggregationStandsAlone(t *testing.T) {
	const start = "node/secagg"
	forbidden := []string{"model", "node/study", "node/trainer", "protocol/spdz"}

	imports := shippedImports(t, module.Root(t))
	files := map[string][]string{} // by package
	for file := range imports {
		files[path.Dir(file)] = append(files[path.Dir(file)], file)
	}

	seen := map[string]bool{start: true}
	for queue := []string{start}; len(queue) > 0; queue = queue[1:] {
		for _, file := range files[queue[0]] {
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

	if !seen["node/driver"] {
		t.Errorf("%s has to run on the driver", start)
	}
}
