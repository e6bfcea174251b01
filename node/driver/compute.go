package driver

import (
	"context"
	"time"

	"consilium/internal/base/panics"
	"consilium/protocol"
)

// shortTask is how long the driver waits for a scheme's task before it turns to other events. A hospital whose own opening is about to be
// ready would otherwise fetch and verify one more of the others'.
const shortTask = time.Second

// startTask runs a scheme's long computation in the background, until the round ends. Tasks take turns, because each uses all cores.
func (n *Node) startTask(task protocol.Task) {
	ctx := n.current.ctx
	computed := n.computed
	n.taskStarted = true
	n.taskBegan = time.Now()

	n.tasks.Go(func() {
		if !sendOrDone(ctx, n.computing, struct{}{}) {
			return
		}
		defer func() { <-n.computing }()

		err := panics.Catch(func() error {
			sendOrDone(ctx, computed, task(ctx))
			return nil
		})
		if err != nil {
			sendOrDone(ctx, n.failures, err)
		}
	})
}

// awaitShortTask hands the round the result of the task that has just started, if that comes within shortTask.
func (n *Node) awaitShortTask(ctx context.Context) error {
	n.taskStarted = false
	select {
	case c := <-n.computed:
		return n.finishTask(ctx, c)
	case <-time.After(shortTask):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// finishTask hands the round the result of a task.
func (n *Node) finishTask(ctx context.Context, c protocol.Computed) error {
	n.lastTaskTook = time.Since(n.taskBegan)
	return n.handle(ctx, 0, c)
}

// slack returns protocol.Config.Slack. A hospital with a slower kernel verifies and combines the openings in less time than this one
// needs for a partial decryption, which is normally its last task. In a hybrid round the last task is the decryption of the sum, which
// is the very work that keeps a slower hospital from the next round.
func (n *Node) slack() uint32 {
	return uint32(min(int64(n.lastTaskTook/n.study.Tick), int64(n.study.Deadlines.Training)))
}
