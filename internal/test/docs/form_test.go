package docs

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// manual returns the pages of the manual proper, without the reference and the design, by their names.
func manual(t *testing.T) map[string]string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(root, "docs", "*.md"))
	require.NoError(t, err)

	pages := map[string]string{}
	for _, file := range files {
		pages[filepath.Base(file)] = read(t, file)
	}
	return pages
}

// TestManual in cmd/hospital-node runs the console blocks.
func TestEachPageOfTheManualHasAnExampleThatRuns(t *testing.T) {
	excused := map[string]string{
		"README.md":          "it is the table of contents",
		"data-protection.md": "its readers use no terminal",
		"guide.md":           "TestGuide types its commands",
		"library.md":         "the test of examples/secure-sum runs its program",
	}

	for name, text := range manual(t) {
		if excused[name] == "" && !strings.Contains(text, "\n```console") {
			t.Errorf("docs/%s has no console block: show a command with its output", name)
		}
	}
}

var earlierRelease = regexp.MustCompile(`(?i)(^|[^\d.])0\.\d+\.\d+\b|(release|version) 0\.\d|(earlier|older|previous) releases?`)

func TestTheManualTellsNothingOfEarlierReleases(t *testing.T) {
	for name, text := range manual(t) {
		for i, line := range strings.Split(text, "\n") {
			if found := earlierRelease.FindString(line); found != "" {
				t.Errorf("docs/%s, line %d, has %q: that belongs in the reference's page on upgrading", name, i+1, found)
			}
		}
	}
}

func TestTheContentsListEveryPage(t *testing.T) {
	contents := manual(t)["README.md"]
	for _, file := range documents(t) {
		page, inDocs := strings.CutPrefix(filepath.ToSlash(file), root+"/docs/")
		if inDocs && page != "README.md" && !strings.Contains(contents, "]("+page+")") {
			t.Errorf("docs/README.md does not list %s", page)
		}
	}
}

func TestTablesAreWellFormed(t *testing.T) {
	for _, file := range documents(t) {
		for _, line := range malformedRows(read(t, file)) {
			t.Errorf("%s: this row has no header, or another number of cells than its header: %s", file, line)
		}
	}
}

func TestMalformedTablesAreNoticed(t *testing.T) {
	const table = "| a | b |\n|---|---|\n| 1 | `x \\| y` |\n"

	for rest, want := range map[string][]string{
		"\nText.\n":              nil,
		"Text.\n":                {"Text."},
		"\nText.\n\n| 3 | 4 |\n": {"| 3 | 4 |"},
		"| 3 | `x | y` |\n":      {"| 3 | `x | y` |"},
	} {
		if got := malformedRows(table + rest); !slices.Equal(got, want) {
			t.Errorf("a table followed by %q has the malformed rows %q, want %q", rest, got, want)
		}
	}
}

var delimiterRow = regexp.MustCompile(`^\s*\|( *:?-+:? *\|)+$`)

// malformedRows returns the rows that belong to no table, or do not fit theirs. Text directly below a table is rendered as such a row.
func malformedRows(page string) (rows []string) {
	lines := strings.Split(codeBlock.ReplaceAllString(page, "\n")+"\n", "\n")
	headerBars := 0 // outside a table

	for i, line := range lines {
		line = strings.TrimSpace(line)
		bars := strings.Count(line, "|") - strings.Count(line, `\|`)

		switch {
		case line == "" || strings.HasPrefix(line, "<!--"):
			headerBars = 0
		case headerBars == 0 && delimiterRow.MatchString(lines[i+1]):
			headerBars = bars
		case bars != headerBars && (headerBars > 0 || line[0] == '|'):
			rows = append(rows, line)
		}
	}
	return rows
}
