package module

import (
	"os"
	"path/filepath"
	"testing"
)

// packageDir is the working directory in which go test starts, taken before any test can change it.
var packageDir, errPackageDir = os.Getwd()

// Root returns the absolute path of the nearest directory above the tested package that holds a go.mod.
func Root(t testing.TB) string {
	t.Helper()
	if errPackageDir != nil {
		t.Fatal(errPackageDir)
	}

	for dir := packageDir; ; dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir
		}
		if dir == filepath.Dir(dir) {
			t.Fatalf("no go.mod above %s", packageDir)
		}
	}
}
