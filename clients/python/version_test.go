package python

import (
	"os"
	"regexp"
	"testing"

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
