package driver

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"consilium/internal/base/durable"
	"consilium/node"
	"consilium/node/store"
	"consilium/protocol"
	"consilium/protocol/pacing"
)

// historyFile, in the study's folder, has a line for each round that this hospital finished.
const historyFile = "history.jsonl"

// conclude turns the outcome of a round into the next position, reports the round, and advances to that position.
func (n *Node) conclude(o protocol.Outcome) error {
	next, err := n.apply(o)
	if aborted := (*node.AbortedError)(nil); errors.As(err, &aborted) {
		return n.abort(aborted)
	}
	if err != nil {
		return err
	}

	report := RoundReport{
		Round:    n.round,
		Step:     n.step.Name,
		Included: o.Included,
		Sum:      o.Sum,
		Set:      o.Set,
		Started:  n.started.UTC(),
		Seconds:  time.Since(n.started).Seconds(),
		Unopened: o.Unopened,
		Trains:   n.step.Trains,
		Barred:   n.rule.Barred,
	}
	if err := n.appendHistory(report); err != nil {
		return err
	}

	status := n.session.Round().Status()
	n.pacer.End(o, status, n.offline(), n.uptime())
	n.report(Progress{
		Round:    report.Round,
		Step:     report.Step,
		Phase:    protocol.Done,
		Status:   status,
		Finished: &report,
		Waited:   n.pacer.Waited(),
	})
	n.warnLeftOut(o)

	posts, err := n.postsFile()
	if err != nil {
		return err
	}
	if err := n.freeStep(next); err != nil {
		return err
	}

	awaitGuard := n.foresee(next.state)
	next, changes := n.logOrCheckpoint(next, o.Sum)
	err = n.turnTo(next, changes, posts)
	return cmp.Or(awaitGuard(), err)
}

// apply returns the position after a round, or a *node.AbortedError, identically at every hospital.
func (n *Node) apply(o protocol.Outcome) (position, error) {
	included := n.hospital.Roster.Names(o.Included)
	switch n.pacedStep().After(o, int(n.tries)) {
	case pacing.Abort:
		if o.Aborted != "" {
			return position{}, &node.AbortedError{Round: n.round, Why: o.Aborted}
		}
		return position{}, &node.AbortedError{
			Round:       n.round,
			Why:         o.Spoiled,
			Included:    included,
			FalseUpdate: true,
		}
	case pacing.Skip:
		n.hospital.Logger.Info("the round has no sum, and its metrics stay empty", "round", n.round, "why", o.Unopened)
		n.applied = n.applySum(nil, nil)
	case pacing.AbortIdle:
		why := "three rounds in a row have no sum: too many hospitals have no update (%s). Each has the reason in its own log"
		return position{}, &node.AbortedError{Round: n.round, Why: fmt.Sprintf(why, strings.Join(n.hospital.Roster.Names(o.Idle), ", "))}
	case pacing.Retry:
		n.hospital.Logger.Info("the round has no sum, and the next one repeats its step", "round", n.round, "why", o.Unopened)
		return n.position.again(), nil
	}

	if n.applied == nil { // usually Config.GoesOn has computed it during the round
		n.applied = n.applySum(o.Sum, o.Included)
	}
	if n.applied.err != nil {
		return position{}, node.Unusable(n.round, included, n.applied.err)
	}
	return n.position.after(n.applied.state, n.missingFrom(o), n.step.Trains), nil
}

// missingFrom returns the hospitals whose updates a round lacks. They become part of the position.
func (n *Node) missingFrom(o protocol.Outcome) protocol.Set {
	if n.study.Released.LocalAbsences {
		return protocol.Set{}
	}
	if n.step.IsOptional() {
		return n.step.missingFrom(o, n.position)
	}
	return protocol.AllOf(n.hospital.Parties()).Minus(protocol.NewSet(o.Included...))
}

// applied is the result of Work.Apply for a round's sum.
type applied struct {
	state []byte
	more  bool // another round follows
	err   error
}

// applySum computes the state after this round's sum, without changing the node.
func (n *Node) applySum(sum protocol.Vector, included []protocol.Party) *applied {
	state, err := n.cfg.Work.Apply(n.state, sum, included)
	if err != nil {
		return &applied{err: err}
	}
	_, more, err := n.cfg.Work.Next(state)
	return &applied{state: state, more: more && err == nil}
}

// turnTo advances to a position. It first makes the position durable, with the files that others or the next round need, and then
// erases the previous round's secrets in the background.
func (n *Node) turnTo(next position, changes unsaved, files ...durable.File) error {
	step, more, err := n.cfg.Work.Next(next.state)
	if err == nil && more {
		var begins []durable.File
		begins, err = store.RoundFiles(n.dir, next.round)
		files = append(files, begins...)
	}
	if err == nil {
		err = durable.WriteFiles(0o600, append(files, changes.files(n.dir, next)...)...)
	}
	if err == nil {
		next.pieces, err = n.servePieces(next, changes)
	}
	if err != nil {
		return err
	}

	errs := []error{n.closeRound()}
	// The old position had entries in the log of sums, which the new checkpoint replaces.
	if changes.checkpoint != nil && len(n.pieces) > 1 {
		errs = append(errs, store.SumLog(n.dir).Trim(changes.checkpoint.round))
	}
	n.tasks.Go(func() {
		if err := n.eraseRounds(next.round); err != nil {
			sendOrDone(n.life, n.failures, err)
		}
	})

	// Keep the parts of the round that has just ended, which slower hospitals still fetch, and delete older ones.
	keep := map[protocol.Hash]bool{}
	for root, round := range n.partRounds {
		if keep[root] = round+1 >= next.round; !keep[root] {
			delete(n.partRounds, root)
		}
	}
	for _, piece := range slices.Concat(n.pieces, next.pieces) {
		keep[piece.Root] = true
	}
	errs = append(errs, n.parts.Clear(keep))

	n.position = next
	n.step = step
	n.more = more
	n.due = true
	n.replacing = false
	n.reportReached()
	return errors.Join(errs...)
}

// eraseRounds erases the secrets of all rounds before the given one.
func (n *Node) eraseRounds(before uint64) error {
	n.erasing <- struct{}{}
	defer func() { <-n.erasing }()
	if err := store.EndRounds(n.dir, before); err != nil {
		return fmt.Errorf("erase the secrets of earlier rounds: %w", err)
	}
	return nil
}

// appendHistory adds a round to the study's history.
func (n *Node) appendHistory(r RoundReport) error {
	line, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return durable.AppendFile(filepath.Join(n.dir, historyFile), append(line, '\n'), durable.Lines)
}

// abort ends the study early, as does every hospital that finishes this round. The abort is durable before the round's secrets are
// erased.
func (n *Node) abort(why *node.AbortedError) error {
	posts, err := n.postsFile()
	if err == nil {
		err = durable.WriteFiles(0o600, posts)
	}
	if err == nil {
		err = why.Keep(n.dir)
	}
	if err != nil {
		return err
	}

	n.aborted = why
	n.due = true
	return errors.Join(n.closeRound(), n.eraseRounds(n.round+1), n.endAbortedLog())
}

// endAbortedLog replaces the log of sums of an aborted study by a checkpoint.
func (n *Node) endAbortedLog() error {
	// The first piece is the checkpoint, so fewer than two means an empty log.
	if n.aborted == nil || len(n.pieces) < 2 {
		return nil
	}
	return saveCheckpoint(n.dir, n.position)
}

// endStudy reports the end of the study. The node stays for hospitals that are slower: see linger.
func (n *Node) endStudy() {
	n.finished = true
	n.done = time.Now()
	if n.aborted != nil {
		n.hospital.Logger.Warn(n.aborted.Error())
		n.report(Progress{Round: n.aborted.Round, Phase: protocol.Done, Ended: n.aborted})
		return
	}
	n.report(Progress{
		Round:    n.round,
		Phase:    protocol.Done,
		Complete: true,
		State:    n.state,
		Absences: n.finalAbsences(),
	})
}

// linger runs at every tick after the study's end, and stops the driver once all others have finished or Config.Linger has passed.
// Until then an offline hospital may come back for the final state. After seeing that all have finished, a hospital stays for
// farewellTicks so that the others see it too.
func (n *Node) linger(ctx context.Context) error {
	// A hospital has finished when it reports the round target. An aborted study's position stays at its last round, so target is one
	// further there, and Config.Serve does not apply.
	end := errFinished
	serve := n.cfg.Serve
	target := n.round
	if n.aborted != nil {
		end = n.aborted
		serve = false
		target = n.round + 1
	}
	if !serve && time.Since(n.done) >= n.cfg.Linger {
		return end
	}

	slower := 0
	for _, p := range n.hospital.Others() {
		// A hospital that this one has never been connected to cannot report its round, so its message of phase Combine counts
		// instead.
		if n.takesPart(p) && n.reached[p] < target && !(n.pacer.HasFinishedBefore(p, target) && n.neverConnected(p)) {
			slower++
			if n.hospital.IsConnected(p) {
				n.startExchange(ctx, p)
			}
		}
	}

	if slower > 0 || serve {
		n.farewellCount = 0
		return nil
	}
	if n.farewellCount++; n.farewellCount > farewellTicks {
		return end
	}
	return nil
}
