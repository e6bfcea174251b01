package service

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/rounds"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// Three of four hospitals train, and one of them loses its machine between its precommit and its opening.
func TestTheWayOutOfARoundWhoseHolderHasLostItsLog(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newRealFederation(t, 4)
	folder := f.packProgram()
	fourthStalls := f.stall(3, 2)

	var fourthLeft, thirdHangs atomic.Bool
	f.configure(2, func(_ context.Context, cfg *rounds.Config) {
		var latest rounds.Progress
		report := cfg.Progress
		cfg.Progress = func(p rounds.Progress) {
			latest = p
			report(p)
		}
		cfg.Hooks.BeforePhase = func(ctx context.Context, _ uint64, phase protocol.Phase) error {
			if phase == protocol.Open && latest.TrainingRound > 3 && fourthLeft.Load() {
				thirdHangs.Store(true)
				<-ctx.Done()
			}
			return ctx.Err()
		}
	})

	stuck, err := f.proposeProgram(folder, "rounds = 100000\nbest = \"last\"\n")
	require.NoError(t, err)
	f.answerAll("images", 1, 2, 3)
	fourthStalls()
	f.end(3)
	fourthLeft.Store(true)
	await.Until(t, "the third hospital is about to open", thirdHangs.Load)
	restore := f.backUp(2)
	f.end(2)

	f.start(3)
	waiting := f.look(0, stuck, func(l *Listed) bool { return l.Paused != nil && l.Paused.Indispensable })
	if !slices.Equal(waiting.Paused.Missing, []string{"h3"}) || len(waiting.Paused.Lost) > 0 {
		t.Errorf("got the pause %#v, want a wait for h3", waiting.Paused)
	}

	restore()
	hopeless := f.look(0, stuck, func(l *Listed) bool { return l.Paused != nil && len(l.Paused.Lost) > 0 })
	for _, advice := range []string{"Waiting will not help", "`hospital-node study stop images`", "`start = \"images\"`"} {
		if !strings.Contains(hopeless.Now, advice) {
			t.Errorf("%q lacks %q", hopeless.Now, advice)
		}
	}

	f.answer(0, stuck, false)
	for i := range 4 {
		f.look(i, stuck, func(l *Listed) bool { return l.StoppedAfter > 0 && !l.Saving })
	}
	next, err := f.proposeProgram(folder, "start = \"images\"\nrounds = 3\n")
	require.NoError(t, err)
	for i := 1; i < 4; i++ {
		f.answer(i, next, true)
	}
	if done := f.look(0, next, func(l *Listed) bool { return l.State.Closed() }); done.State != proposal.Finished {
		t.Errorf("the new study has not finished: %s", done.Now)
	}
}
