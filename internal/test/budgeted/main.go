// Command budgeted runs the long tests for a limited time, says what they have covered, and goes on from there when it is called again.
// It is run in the module's root:
//
//	go run ./internal/test/scaled long | go run ./internal/test/budgeted -budget 1h -state FILE
//
// The tests take turns, and those of secrecy and agreement go first. In a turn, a search over schedules plays its next batch of seeds,
// and any other test runs whole. A turn that exceeds its time is cut off, and repeated later with more.
//
// The exit code is 1 if a test has failed, and otherwise 77 while some are unfinished.
package main

import (
	"context"
	"flag"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"
)

const exitUnfinished = 77

func main() {
	log.SetFlags(0)
	budget := flag.Duration("budget", time.Hour, "how long to run, builds included")
	state := flag.String("state", ".ci/logs/long.json", "the `file` that keeps the progress")
	tree := flag.String("tree", "", "a `hash` of the sources, by which results from other sources are pointed out")
	flag.Parse()

	p, err := readPlan(os.Stdin, os.DirFS("."))
	if err != nil {
		log.Fatal(err)
	}
	s := session{plan: p, state: *state, tree: *tree, budget: *budget, workers: 2, out: os.Stdout}
	if err := spend(&s); err != nil {
		log.Fatal(err)
	}

	s.report()
	switch {
	case p.count(hasFailed) > 0:
		os.Exit(1)
	case p.count(isDone) < len(p):
		os.Exit(exitUnfinished)
	}
}

// spend runs a session with real tests, until the budget is used up or the program is interrupted.
func spend(s *session) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()

	dir, err := os.MkdirTemp("", "")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := os.Chmod(dir, 0o777|os.ModeSticky); err != nil { // some tests start their own binary under another account
		return err
	}

	return s.run(ctx, (&runner{dir: dir}).play)
}
