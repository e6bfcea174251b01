package driver

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"consilium/protocol"
)

// overloaded is work that computes one update at a time, as a training program does. It takes 12 s before round 5, and then 3 s.
type overloaded struct {
	Work
	busy chan struct{}
}

func (w overloaded) Update(a Attempt) (protocol.Vector, error) {
	w.busy <- struct{}{}
	defer func() { <-w.busy }()

	if a.Round < 5 {
		return slow{w.Work, 12 * time.Second}.Update(a)
	}
	return slow{w.Work, 3 * time.Second}.Update(a)
}

func TestAStragglerIsAwaitedWithBackOff(t *testing.T) {
	deadlines := protocol.Deadlines{Commit: 10, Training: 50, Deal: 10, Attest: 10, View: 5} // training: 10 s
	virtually(t, 4, plan{Rounds: 9, Tick: 200 * time.Millisecond, Deadlines: deadlines}, func(t *testing.T, f *federation) {
		for i := range 3 {
			f.work[i] = slow{f.work[i], time.Second}
		}
		f.work[3] = overloaded{f.work[3], make(chan struct{}, 1)}
		f.wait = time.Hour

		var waitedOut, included []uint64
		var forOthers time.Duration
		log := &strings.Builder{}
		f.runAll(func(ctx context.Context, i int) ([]byte, error) {
			cfg := f.config(i)
			if i == 3 {
				cfg.Logger = slog.New(slog.NewTextHandler(log, nil))
			}
			cfg.Progress = func(p Progress) {
				if i != 0 || p.Finished == nil {
					return
				}
				forOthers += p.Waited[2] + p.Waited[3]
				if slices.Contains(p.Finished.Included, 4) {
					included = append(included, p.Round)
				} else if p.Waited[4] > 5*time.Second {
					waitedOut = append(waitedOut, p.Round)
				}
			}
			return f.run(ctx, cfg, i)
		})

		if !slices.Equal(waitedOut, []uint64{0, 1, 4}) || !slices.Equal(included, []uint64{9}) {
			t.Errorf("awaited in vain in rounds %v, want 0, 1 and 4; included in %v, want 9", waitedOut, included)
		}
		if forOthers > 15*time.Second { // the straggler has cost 30 s
			t.Errorf("the others are blamed for %v", forOthers)
		}
		if !strings.Contains(log.String(), "update came too late") {
			t.Errorf("the straggler's log:\n%s", log)
		}
	})
}

func TestBackOffsMeet(t *testing.T) {
	granted := func(from uint64) (rounds []uint64) {
		var b backOff
		for round := from; round < 130; round++ {
			if round >= b.resume {
				rounds = append(rounds, round)
				b.miss(round)
			}
		}
		return rounds
	}

	if got, want := granted(0), []uint64{0, 1, 4, 9, 18, 35, 64, 96, 128}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if got, want := granted(41), []uint64{41, 42, 45, 50, 59, 76, 96, 128}; !slices.Equal(got, want) {
		t.Errorf("after a restart: got %v, want %v", got, want)
	}
}

func TestWhenTheWaitIsSkipped(t *testing.T) {
	virtually(t, 4, plan{Rounds: 1}, func(t *testing.T, f *federation) {
		n, err := f.start(f.config(0), 0)
		if err != nil {
			t.Fatal(err)
		}
		defer n.hospital.Close()
		defer n.Close()
		if err := n.enterRound(t.Context()); err != nil {
			t.Fatal(err)
		}
		n.backOffs[4] = backOff{misses: maxMisses, resume: 3}
		n.lastIncluded = protocol.NewSet(1, 2, 3)

		for _, c := range []struct {
			name    string
			step    string
			absent  protocol.Set
			rule    Rule
			tries   uint32
			skipped bool
		}{
			{name: "a training", step: "train", skipped: true},
			{name: "a question", step: "ask"},
			{name: "too few others", step: "train", absent: protocol.NewSet(3, 4)},
			{name: "another is barred", step: "train", rule: Rule{Barred: protocol.NewSet(2)}},
			{name: "it is required", step: "train", rule: Rule{Required: protocol.NewSet(4)}},
			{name: "a retry", step: "train", tries: 1},
		} {
			n.step.Name = c.step
			n.rule = c.rule
			n.tries = c.tries
			if skipped := n.withBackOff(c.absent).Has(4); skipped != c.skipped {
				t.Errorf("%s: skipped is %v", c.name, skipped)
			}
		}
	})
}
