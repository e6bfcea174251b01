package realdata

import (
	"cmp"
	"os"
	"path/filepath"
	"testing"
)

// Dir returns the folder that holds heart, pima and diabetes442, or "" unless all three are there.
func Dir() string {
	for _, name := range []string{"heart", "pima", "diabetes442"} {
		if !exists(filepath.Join(folder, name)) {
			return ""
		}
	}
	return folder
}

// Of returns the folder of one data set. If that is missing, it skips the test and says how to fetch it.
func Of(t testing.TB, name string) string {
	t.Helper()

	dir := filepath.Join(folder, name)
	if !exists(dir) {
		t.Skipf("no real table here: `hospital-node data get %s --out %s` fetches it", name, dir)
	}
	return dir
}

// folder is found once, before any test can change the working directory.
var folder = findFolder()

func findFolder() string {
	root, _ := os.Getwd()
	for !exists(filepath.Join(root, "go.mod")) && root != filepath.Dir(root) {
		root = filepath.Dir(root)
	}

	dir, _ := filepath.Abs(cmp.Or(os.Getenv("CONSILIUM_DATA"), filepath.Join(root, "data")))
	return dir
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
