package main

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/module"
	"consilium/internal/test/require"
)

func TestAChangeRunsWhatItCanAffect(t *testing.T) {
	long.SkipIfShort(t)

	for file, want := range map[string]struct{ has, lacks []string }{
		"docs/training.md": {
			has:   []string{"test ./internal/test/docs .", "test ./cmd/hospital-node ^TestManual$/^training.md$"},
			lacks: []string{"test ./cmd/hospital-node .", "step released"},
		},
		"sharing/doc.go": {
			has:   []string{"test ./sharing .", "lint ./sharing", "short ./protocol"},
			lacks: []string{"short ./sharing", "short ./internal/base/words"},
		},
		"node/trainer/testdata/loops.py":         {has: []string{"test ./node/trainer .", "step python"}, lacks: []string{"short ./node/job"}},
		"node/page/views/study.html.tmpl":        {has: []string{"test ./node/page .", "step browser", "short ./cmd/hospital-node"}},
		"clients/python/consilium/_fit/setup.py": {has: []string{"test ./node/trainer .", "step programs", "step python"}},
	} {
		command := exec.Command("bash", "-euc", "source .ci/changed.sh && plan_changes")
		command.Dir = module.Root(t)
		command.Stdin = strings.NewReader(file + "\n")
		output, err := command.Output()
		require.NoError(t, err)

		plan := strings.Split(string(output), "\n")
		for _, line := range slices.Concat(want.has, want.lacks) {
			if got := slices.Contains(plan, line); got != slices.Contains(want.has, line) {
				t.Errorf("after a change of %s, the plan's having %q is %v:\n%s", file, line, got, output)
			}
		}
	}
}
