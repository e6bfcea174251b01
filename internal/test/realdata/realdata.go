package realdata

import (
	"os"
	"path/filepath"
	"testing"
)

// Dir is the folder that holds heart, pima and diabetes442, empty where there is none.
func Dir() string {
	beside, err := os.Getwd()
	for err == nil && !exists(filepath.Join(beside, "go.mod")) && beside != filepath.Dir(beside) {
		beside = filepath.Dir(beside)
	}
	for _, dir := range []string{os.Getenv("HOSPITAL_NODE_DATA"), filepath.Join(beside, "..", "shared", "data")} {
		if absolute, err := filepath.Abs(dir); dir != "" && err == nil && exists(filepath.Join(absolute, "heart")) {
			return absolute
		}
	}
	return ""
}

// Of is the folder of one data set. Where there is none it skips the test.
func Of(t testing.TB, name string) string {
	t.Helper()
	dir := filepath.Join(Dir(), name)
	if Dir() == "" || !exists(dir) {
		t.Skipf("no data set %q: set HOSPITAL_NODE_DATA to the folder that holds heart, pima and diabetes442", name)
	}
	return dir
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
