package main

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"consilium/internal/test/require"
)

// call runs a session of a search with three batches, a test of a minute and a quick one. It returns their turns and what it has printed.
func call(t *testing.T, state string, budget time.Duration, quick verdict) (turns, printed string) {
	module := fstest.MapFS{"protocol/protocoltest/a_test.go": {Data: []byte("package a\nfunc TestSearch() { long.Seeds() }")}}
	p, err := readPlan(strings.NewReader("./model ^(TestQuick)$\n./protocol/protocoltest ^(TestMinute|TestSearch)$\n"), module)
	require.NoError(t, err)

	var out strings.Builder
	s := session{plan: p, state: state, budget: budget, workers: 1, out: &out}

	require.NoError(t, s.run(t.Context(), func(ctx context.Context, x *test) outcome {
		turns += strings.TrimPrefix(x.name, "Test") + " "
		needs := 10 * time.Second
		o := outcome{verdict: passed}
		switch x.name {
		case "TestSearch":
			o.seeds = coverage{Played: x.Batches + 1, All: 3}
		case "TestMinute":
			needs = time.Minute
		default:
			o.verdict = quick
		}

		select {
		case <-time.After(needs):
			return o
		case <-time.After(x.Limit):
			return outcome{verdict: cutOff}
		case <-ctx.Done():
			return outcome{verdict: interrupted}
		}
	}))
	s.report()
	return strings.TrimSpace(turns), out.String()
}

func TestEachCallGoesOnFromTheLast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		state := filepath.Join(t.TempDir(), "state.json")
		for i, c := range []struct {
			budget      time.Duration
			quick       verdict
			turns, says string
		}{
			{40 * time.Second, passed, "Search Minute Quick", "1 of 3 seeds"},
			{25 * time.Second, failed, "Quick Search Minute", "1 have failed"},
			{15 * time.Second, passed, "Quick Minute", "1 have passed in full, 0 have failed"},
			{15 * time.Second, passed, "Minute", "needs more time"},
			{15 * time.Second, passed, "Search Minute", "3 of 3 seeds"},
			{time.Hour, passed, "Minute", "3 have passed in full"},
			{15 * time.Second, passed, "Search Minute", "2 have had no turn"}, // it starts again
		} {
			if turns, printed := call(t, state, c.budget, c.quick); turns != c.turns || !strings.Contains(printed, c.says) {
				t.Fatalf("call %d has the turns %q, want %q, and %q in:\n%s", i+1, turns, c.turns, c.says, printed)
			}
		}
	})
}

func TestAFailureCountsEvenIfTheTestIsCutOff(t *testing.T) {
	expired, cancel := context.WithCancel(t.Context())
	cancel()

	for output, want := range map[string]verdict{"\x16--- FAIL: TestA/7 (1s)\n": failed, "\x16--- PASS: TestA/7 (1s)\n": cutOff} {
		if got := judge(t.Context(), expired, &test{name: "TestA"}, []byte(output), errors.New("killed")); got.verdict != want {
			t.Errorf("%q: got %q, want %q", output, got.verdict, want)
		}
	}
}
