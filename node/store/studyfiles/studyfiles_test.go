package studyfiles

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"consilium/internal/base/durable"
	"consilium/internal/test/require"
)

// TestNoEndingLeavesSecrets, in package service, does the same for the files that this release writes.
func TestEveryFileOfTheReleasesHasOneClass(t *testing.T) {
	archives, err := filepath.Glob("../../../testnet/promises/data/*/stored.tar.xz")
	if len(archives) == 0 {
		t.Fatalf("the releases' homes are missing: %v", err)
	}
	if _, err := exec.LookPath("xz"); err != nil {
		t.Skip("needs xz")
	}

	ofStudy := regexp.MustCompile(`/studies/[0-9a-f]{16}/([^/\n]+)`)
	for _, archive := range archives {
		listing, err := exec.Command("tar", "tf", archive).Output()
		require.NoError(t, err)

		for _, match := range ofStudy.FindAllStringSubmatch(string(listing), -1) {
			name := match[1]
			if target, isTemporary := durable.TargetOf(name); isTemporary { // a killed node left it, and removes it when it starts
				name = target
			}

			classes := 0
			for _, names := range table {
				if names.MatchString(name) {
					classes++
				}
			}
			if classes != 1 && match[1] != sharesFolder {
				t.Fatalf("%s of %s is in %d classes, want 1", match[1], archive, classes)
			}
		}
	}
}

func TestErasingFollowsNoLinks(t *testing.T) {
	dir, elsewhere := t.TempDir(), t.TempDir()
	scan := filepath.Join(elsewhere, "scan")
	require.NoError(t, errors.Join(
		os.WriteFile(scan, []byte("kept"), 0o600),
		os.Symlink(scan, filepath.Join(dir, "round-000001.key")),
		os.Mkdir(filepath.Join(dir, "program"), 0o700),
		os.Symlink(elsewhere, filepath.Join(dir, "program", "data")),
		os.Chmod(filepath.Join(dir, "program"), 0o500),
	))

	require.NoError(t, Erase(dir, Secret, Working))
	left, _ := fs.Glob(os.DirFS(dir), "*")
	if content, err := os.ReadFile(scan); string(content) != "kept" || !slices.Equal(left, []string{overFile}) {
		t.Errorf("the folder has %v, and the linked file %q: %v", left, content, err)
	}
}
