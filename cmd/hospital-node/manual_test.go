package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/await"
	"consilium/internal/test/golden"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/internal/test/transcript"
)

// TestManual types the commands of each page's console blocks beside a copy of examples/, and compares what they print with what the
// page shows. With -update it refreshes the pages. Package transcript describes the blocks.
func TestManual(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	pages, err := filepath.Glob(filepath.Join("..", "..", "docs", "*.md"))
	require.NoError(t, err)
	for _, page := range pages {
		text, err := os.ReadFile(page)
		require.NoError(t, err)
		if !strings.Contains(string(text), "```console") {
			continue
		}

		t.Run(filepath.Base(page), func(t *testing.T) {
			t.Parallel()

			shell := newManualShell(t, string(text))
			refreshed := transcript.ReplaceBlocks(string(text), shell.follow)
			if golden.Update() {
				golden.Compare(t, page, refreshed)
			}
		})
	}
}

// manualShell is the terminal of somebody who follows one page from top to bottom.
type manualShell struct {
	t      *testing.T
	dir    string
	python *strings.Replacer // names the interpreter that has PyTorch
}

func newManualShell(t *testing.T, page string) *manualShell {
	s := &manualShell{t: t, dir: t.TempDir(), python: strings.NewReplacer()}
	if strings.Contains(page, "```python ") {
		s.python = strings.NewReplacer("python3", long.Torch(t))
	}

	for _, example := range []string{"dropouts", "guide", "messy", "ward"} {
		folder := filepath.Join("examples", example)
		require.NoError(t, os.CopyFS(filepath.Join(s.dir, folder), os.DirFS(filepath.Join("..", "..", folder))))
	}
	return s
}

// follow saves or types a block, and returns its refreshed body.
func (s *manualShell) follow(block transcript.Block) string {
	if block.Language != "console" {
		if block.Argument != "" {
			require.NoError(s.t, os.WriteFile(filepath.Join(s.dir, block.Argument), []byte(block.Body), 0o600))
		}
		return block.Body
	}

	var body strings.Builder
	for _, command := range block.Commands() {
		printed := s.run(command)
		refreshed, stale := command.Compare(printed)
		body.WriteString(refreshed)

		if len(stale) > 0 && !golden.Update() {
			s.t.Errorf("%s has not printed:\n%s\n\nRefresh the page with -update, and read the diff. The output was:\n%s",
				command.Line, strings.Join(stale, "\n"), printed)
		}
	}
	return body.String()
}

var shownRefusal = regexp.MustCompile(`^(hospital-node:|decide) `)

// run returns all that a command prints. The command may fail only if the page shows a refusal.
func (s *manualShell) run(command transcript.Command) string {
	if folder, found := strings.CutPrefix(command.Line, "cd "); found {
		s.dir = filepath.Join(s.dir, folder)
		return ""
	}

	ctx, cancel := await.Context(s.t)
	defer cancel()
	cmd := exec.CommandContext(ctx, "sh", "-c", "exec "+s.python.Replace(command.Line))
	cmd.Dir = s.dir
	cmd.Env = slices.DeleteFunc(cmd.Environ(), func(v string) bool { return strings.HasPrefix(v, "HOSPITAL_NODE_") })

	printed, err := cmd.CombinedOutput()
	if err != nil && !slices.ContainsFunc(command.Shown, shownRefusal.MatchString) {
		s.t.Fatalf("%s: %v\n%s", command.Line, err, printed)
	}
	return strings.ReplaceAll(string(printed), s.dir, "…")
}
