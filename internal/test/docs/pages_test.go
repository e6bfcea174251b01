package docs

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// made are pages that tests write from the code.
var made = []string{"cli.md"}

// written are the documents that people write, by their paths, without what stands in code blocks.
func written(t *testing.T) map[string]string {
	t.Helper()
	pages := map[string]string{}
	for _, file := range documents(t) {
		if !slices.Contains(made, filepath.Base(file)) {
			pages[file] = codeBlock.ReplaceAllString(read(t, file), "\n")
		}
	}
	return pages
}

var codeBlock = regexp.MustCompile("(?s)\n```.*?\n```")

func TestPagesAreLinked(t *testing.T) {
	linked := map[string]bool{filepath.Join(root, "README.md"): true}
	for _, file := range documents(t) {
		for _, m := range link.FindAllStringSubmatch(read(t, file), -1) {
			target, _, _ := strings.Cut(m[1], "#")
			if to := filepath.Join(filepath.Dir(file), target); to != file {
				linked[to] = true
			}
		}
	}
	for _, file := range documents(t) {
		if !linked[file] {
			t.Errorf("no page links to %s", file)
		}
	}
}
