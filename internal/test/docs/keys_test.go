package docs

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/golden"
	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/table"
	"consilium/node/study"
	"consilium/protocol/protocoltest"
)

// generated compares a table of a page, between two comments, with what the code says. Run with -update to write it.
func generated(t *testing.T, page, name, head string, rows []string) {
	t.Helper()
	begin := "<!-- " + name + ": go test ./internal/test/docs -run Generated -update -->\n"
	end := "<!-- end of " + name + " -->\n"
	file := filepath.Join(root, "docs", page)
	before, rest, found := strings.Cut(read(t, file), begin)
	_, after, ended := strings.Cut(rest, end)
	if !found || !ended {
		t.Fatalf("%s has no place for the table of %s", file, name)
	}
	columns := strings.Repeat("---|", strings.Count(head, "|")-1)
	golden.Compare(t, file, before+begin+head+"\n|"+columns+"\n"+strings.Join(rows, "")+end+after)
}

func TestGeneratedKeysOfAStudy(t *testing.T) {
	var rows []string
	group := ""
	for _, k := range study.Keys() {
		if k.For != group {
			group = k.For
			rows = append(rows, "| **For "+group+"** | | |\n")
		}
		rows = append(rows, "| `"+k.Name+"` | "+k.Meaning+" | "+k.Default+" |\n")
	}

	generated(t, "reference/study-file.md", "keys", "| key | meaning | default |", rows)
}

func TestFaultsAreListed(t *testing.T) {
	page := read(t, filepath.Join(root, "docs", "reference", "manifest.md"))
	for _, k := range protocoltest.All {
		modes := "all"
		if k.SimOnly != "" {
			modes = "`sim`"
		} else if k.NoProcess != "" {
			modes = "`virtual`, `sim`"
		}

		if !regexp.MustCompile(`(?m)^\| .` + k.Name + `. \| .+ \| ` + modes + ` \|$`).MatchString(page) {
			t.Errorf("docs/reference/manifest.md has no row for fault %s with the modes %s", k.Name, modes)
		}
	}
}

func TestEveryKindOfQuestionHasAnExample(t *testing.T) {
	page := read(t, filepath.Join(root, "docs", "questions.md"))
	for _, k := range analysis.Kinds() {
		if !regexp.MustCompile("[`'\n]" + regexp.QuoteMeta(k.Name) + `\(\w`).MatchString(page) {
			t.Errorf("docs/questions.md has no call of %s, such as %s", k.Name, k.Examples[0])
		}
	}
}

func TestGeneratedModesOfQuestions(t *testing.T) {
	var rows []string
	for _, k := range analysis.Kinds() {
		cells := []string{"`" + k.Name + "`"}
		for _, mode := range []string{"sums", "noise", "coefficients", "two hospitals"} {
			options, stated := k.Modes[mode]
			switch closed, closes := k.Modes["answer"]; {
			case !stated && mode == "coefficients" && closes:
				cells = append(cells, "`\"answer\"` only: `"+strings.Join(closed, "` `")+"`")
			case !stated:
				cells = append(cells, "no")
			case len(options) == 0:
				cells = append(cells, "yes")
			case mode == "two hospitals" && slices.Equal(options, k.Modes["coefficients"]):
				cells = append(cells, "as with `reveal`")
			default:
				cells = append(cells, "`"+strings.Join(options, "` `")+"`")
			}
		}
		if options, stated := k.Modes["coefficients"]; stated && !slices.Equal(options, k.Modes["answer"]) {
			t.Errorf("%s: the two values of reveal differ, and share a column", k.Name)
		}
		rows = append(rows, "| "+strings.Join(cells, " | ")+" |\n")
	}
	generated(t, "reference/methods.md", "modes", "| question | by sums | with noise | with `reveal` | two hospitals |", rows)
}

// Every example of the manual is a question.
func TestKindsHaveExamplesThatWork(t *testing.T) {
	d, err := table.ReadDictionary(filepath.Join(root, "internal", "test", "cases", "ward", "dictionary.toml"))
	require.NoError(t, err)
	for _, k := range analysis.Kinds() {
		for _, example := range k.Examples {
			if _, err := analysis.Ask(example, analysis.Context{Dictionary: d}); err != nil || !strings.HasPrefix(example, k.Name+"(") {
				t.Errorf("%s: %s: %v", k.Name, example, err)
			}
		}
	}
}

var tomlKey = regexp.MustCompile(`toml:"([a-z][a-z_0-9]*)`)

// Every key of a file that people write stands on the page that is about the file.
func TestKeysAreExplained(t *testing.T) {
	for _, of := range []struct {
		code  string
		pages []string
	}{
		{"node/settings.go", []string{"docs/reference/cli.md"}},
		{"node/policy/*.go", []string{"docs/reference/disclosure-rules.md"}},
		{"model/table/*.go", []string{"docs/reference/table-files.md"}},
		{"testnet/manifest*.go", []string{"docs/reference/manifest.md"}},
		{"model/task*.go", []string{"docs/reference/tasks.md", "examples/task.toml"}},
	} {
		files, err := filepath.Glob(filepath.Join(root, of.code))
		require.NoError(t, err)
		text := ""
		keys := 0
		for _, page := range of.pages {
			text += read(t, filepath.Join(root, page))
		}
		for _, file := range files {
			for _, m := range tomlKey.FindAllStringSubmatch(read(t, file), -1) {
				keys++
				if !regexp.MustCompile(`(^|[^a-z_])` + m[1] + `([^a-z_]|$)`).MatchString(text) {
					t.Errorf("%s does not explain the key %s of %s", of.pages[0], m[1], file)
				}
			}
		}
		if keys < 2 {
			t.Errorf("%s has %d keys: where are they?", of.code, keys)
		}
	}
}
