package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"time"
)

// verdict says how a turn has ended.
type verdict string

const (
	passed      verdict = "ok"
	skipped     verdict = "skipped"
	failed      verdict = "FAILED"
	cutOff      verdict = "cut off" // at the limit of the turn
	interrupted verdict = "stopped" // at the end of the budget
)

// outcome is the result of a turn.
type outcome struct {
	verdict verdict
	seeds   coverage
	output  string
}

// turn is one run of a test.
type turn struct {
	test    *test
	isFirst bool // it has begun with the session, and so has had the whole budget
	took    time.Duration
	outcome
}

// session is one call of the command.
type session struct {
	plan        plan
	state, tree string
	budget      time.Duration
	workers     int
	out         io.Writer
}

// run hands out turns until no test is left, the budget is used up or ctx ends, and saves the progress after each.
func (s *session) run(ctx context.Context, play func(context.Context, *test) outcome) error {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	err := s.plan.load(s.state)
	ended := make(chan turn)
	running := 0

	for isFirst := true; ; isFirst = false {
		for ; err == nil && ctx.Err() == nil && running < s.workers; running++ {
			t := s.plan.next(s.budget)
			if t == nil {
				break
			}
			t.running = true
			go func() {
				began := time.Now()
				o := play(ctx, t)
				ended <- turn{test: t, isFirst: isFirst, took: time.Since(began), outcome: o}
			}()
		}
		if running == 0 {
			return err
		}

		s.conclude(<-ended)
		running--
		err = cmp.Or(err, s.plan.save(s.state))
	}
}

// conclude prints a turn, and adds it to its test's progress.
func (s *session) conclude(turn turn) {
	t := turn.test
	t.running = false
	if turn.verdict == cutOff && t.Limit >= hangLimit {
		turn.verdict = failed
	}
	fmt.Fprintf(s.out, "%-8s %5.0f s  %s\n", turn.verdict, turn.took.Seconds(), t)

	switch turn.verdict {
	case passed, skipped:
		t.Turns++
		t.Batches++
		t.Overran = 0
		t.Seeds = turn.seeds
		t.Done = turn.seeds.Played == turn.seeds.All
		t.Skipped = turn.verdict == skipped
		t.Tree = cmp.Or(t.Tree, s.tree)
		t.Limit = max(t.Limit, limitGrowth*turn.took) // the next batch may be twice as large
	case cutOff:
		t.Turns++
		t.Limit *= limitGrowth
	case interrupted:
		if turn.isFirst {
			t.Overran = max(t.Overran, s.budget)
		}
	case failed:
		t.failed = true
		t.Turns = 0 // the next call repeats it early
		fmt.Fprintf(s.out, "%s\nTo repeat it: %s go test -tags long -timeout 0 -run '^%s$' ./%s\n", turn.output,
			strings.Join(t.environment(), " "), t.name, t.folder)
	}
}

// report prints what all calls so far have covered.
func (s *session) report() {
	fmt.Fprintln(s.out)
	for _, t := range s.plan {
		if text := t.describe(); text != "" {
			fmt.Fprintf(s.out, "%-22s %s\n", text, t)
		}
	}

	hasPassed := func(t *test) bool { return t.Done && !t.Skipped }
	isUntried := func(t *test) bool { return t.Turns == 0 && t.Overran == 0 && !t.failed }
	fmt.Fprintf(s.out, "Of %d tests, %d have passed in full, %d have failed, and %d have had no turn.\n", len(s.plan),
		s.plan.count(hasPassed), s.plan.count(hasFailed), s.plan.count(isUntried))

	if n := s.plan.count(func(t *test) bool { return t.Tree != "" && t.Tree != s.tree }); n > 0 {
		fmt.Fprintf(s.out, "The sources have changed since %d of them ran. Remove %s to start again.\n", n, s.state)
	}
}

// describe says how far a test has come. It returns "" where the totals say enough.
func (t *test) describe() string {
	switch {
	case t.failed:
		return string(failed)
	case t.Skipped:
		return string(skipped)
	case t.Seeds.All > 0:
		return fmt.Sprintf("%d of %d seeds", t.Seeds.Played, t.Seeds.All)
	case t.Done:
		return ""
	case t.Turns > 0 || t.Overran > 0:
		return "needs more time"
	case t.isSearch:
		return "no seeds yet"
	}
	return ""
}
