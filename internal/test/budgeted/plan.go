package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"math"
	"slices"
	"strings"
	"time"

	"consilium/internal/base/durable"
	"consilium/internal/test/mentions"
)

// searchFolders have the searches for failures of secrecy and agreement. Their seeds can be played in batches, whereas many tests
// elsewhere judge a statistic over all their seeds.
var searchFolders = []string{"protocol/protocoltest", "node/internal/driver", "cmd/hospital-node/internal/daemon", "protocol/keygen"}

// urgentFolders, with the folders below them, are tested before the rest and in this order.
var urgentFolders = slices.Concat(searchFolders, []string{"node/proposal", "node/rounds", "protocol"})

// The limits of a turn. The first ones are so short that an hour reaches all tests.
const (
	firstLimit       = 25 * time.Second
	firstSearchLimit = 2 * time.Minute
	limitGrowth      = 4
	hangLimit        = 90 * time.Minute // a test that is cut off after so long has failed
)

// test is a top-level test with its progress.
type test struct {
	folder, name string
	isSearch     bool
	progress

	running, failed bool
}

// progress is what is kept about a test between calls.
type progress struct {
	Turns   int
	Limit   time.Duration // of the next turn
	Overran time.Duration // the largest budget that this turn has used up by itself
	Batches int           // that have passed
	Seeds   coverage
	Done    bool
	Skipped bool
	Tree    string // on which its first turn passed
}

// coverage counts the seeds of all loops of a search.
type coverage struct{ Played, All int }

func (t *test) String() string { return t.folder + " " + t.name }

func isDone(t *test) bool    { return t.Done }
func hasFailed(t *test) bool { return t.failed }

// rank orders the tests within a pass: the searches, the other tests of the urgent folders, and the rest.
func (t *test) rank() int {
	at := slices.IndexFunc(urgentFolders, func(folder string) bool { return strings.HasPrefix(t.folder+"/", folder+"/") })
	switch {
	case t.isSearch:
		return at - len(urgentFolders)
	case at < 0:
		return len(urgentFolders)
	}
	return at
}

// plan lists the tests by their rank.
type plan []*test

// readPlan reads the output of the command scaled.
func readPlan(list io.Reader, module fs.FS) (p plan, err error) {
	folders, err := mentions.ReadFolders(module)
	if err != nil {
		return nil, err
	}

	lines := bufio.NewScanner(list)
	for lines.Scan() {
		folder, pattern, _ := strings.Cut(strings.TrimPrefix(lines.Text(), "./"), " ")
		seeded := folders[folder].TestsUsing([]string{"long.Seeds"})
		for name := range strings.SplitSeq(strings.Trim(pattern, "^()$"), "|") {
			t := &test{folder: folder, name: name, progress: progress{Limit: firstLimit}}
			if slices.Contains(searchFolders, folder) && slices.Contains(seeded, name) {
				t.isSearch = true
				t.Limit = firstSearchLimit
			}
			p = append(p, t)
		}
	}

	slices.SortStableFunc(p, func(a, b *test) int { return cmp.Compare(a.rank(), b.rank()) })
	return p, lines.Err()
}

// next returns the first of the waiting tests that have had the fewest turns, or nil. Those that have overrun such a budget before
// come last, so that they do not use up every call.
func (p plan) next(budget time.Duration) (next *test) {
	position := func(t *test) int {
		if t.Overran >= budget {
			return math.MaxInt
		}
		return t.Turns
	}

	for _, t := range p {
		if !t.Done && !t.running && !t.failed && (next == nil || position(t) < position(next)) {
			next = t
		}
	}
	return next
}

func (p plan) count(holds func(*test) bool) (n int) {
	for _, t := range p {
		if holds(t) {
			n++
		}
	}
	return n
}

// load resumes from a file, unless that is missing or has nothing left to do.
func (p plan) load(file string) error {
	text, err := durable.ReadFile(file)
	if text == nil || err != nil {
		return err
	}
	var saved map[string]progress
	if err := json.Unmarshal(text, &saved); err != nil {
		return fmt.Errorf("%s is damaged, so remove it to start again: %w", file, err)
	}
	if p.count(func(t *test) bool { return saved[t.String()].Done }) == len(p) {
		return nil
	}

	for _, t := range p {
		t.progress = cmp.Or(saved[t.String()], t.progress)
	}
	return nil
}

func (p plan) save(file string) error {
	saved := map[string]progress{}
	for _, t := range p {
		saved[t.String()] = t.progress
	}
	return durable.WriteJSON(file, saved)
}
