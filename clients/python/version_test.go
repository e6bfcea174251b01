package python

import (
	"archive/zip"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// pip skips a wheel whose version is installed, so a package that keeps its version leaves an old library in place.
func TestPackagesHaveTheVersionOfTheRelease(t *testing.T) {
	find := func(file, pattern string) string {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		match := regexp.MustCompile("(?m)^" + pattern + "$").FindSubmatch(text)
		if match == nil {
			t.Fatalf("%s has no line %s", file, pattern)
		}
		return string(match[1])
	}

	release := find("../../node/version.go", `const Version = "(.*)"`)
	if got := find("consilium/version.py", `RELEASE = "(.*)"`); got != release {
		t.Errorf("the Python library names release %s, want %s", got, release)
	}
	want := find("consilium/version.py", `PACKAGE = "(.*)" \+ RELEASE`) + release
	if got := find("../r/DESCRIPTION", `Version: (.*)`); got != want {
		t.Errorf("the R package has version %s, want %s", got, want)
	}
}

func TestTheWheelHasTheLicence(t *testing.T) {
	long.SkipIfShort(t)
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("no python3 here")
	}
	folder := t.TempDir()
	name, err := exec.Command("python3", "wheel_of_consilium.py", folder).Output()
	require.NoError(t, err)
	wheel, err := zip.OpenReader(filepath.Join(folder, strings.TrimSpace(string(name))))
	require.NoError(t, err)
	defer wheel.Close()

	release, _, _ := strings.Cut(string(name), "-py3")
	got, err := fs.ReadFile(wheel, release+".dist-info/licenses/LICENSE")
	require.NoError(t, err)
	want, err := os.ReadFile("../../LICENSE")
	require.NoError(t, err)
	if string(got) != string(want) {
		t.Error("the wheel's licence is not the project's")
	}
}
