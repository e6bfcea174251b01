package standing

import (
	"context"
	"errors"
	"sync"
	"time"
)

const (
	// startAtOnce is the number of nodes that start together. The handshakes of many more would outlast their timeouts on one machine,
	// and be repeated without end.
	startAtOnce = 8

	maxConnecting = 5 * time.Second // for which one node holds up the next
)

// starter is a node as startInTurn sees it.
type starter interface {
	Start(context.Context) error
	connections() int
}

// Start starts all nodes, and waits until each is listening.
func (f *Federation) Start(ctx context.Context) error { return startInTurn(ctx, f.members) }

// startInTurn starts the first nodes together, and each further one when its predecessor has connected to those before.
func startInTurn[N starter](ctx context.Context, nodes []N) error {
	turns, stop := context.WithCancel(ctx) // a failed start ends the turns, but not the starts that are under way
	defer stop()

	errs := make([]error, len(nodes))
	var all sync.WaitGroup
	for i, n := range nodes {
		if i >= startAtOnce {
			awaitConnections(turns, nodes[i-1], i-1)
		}
		if turns.Err() != nil {
			errs[i] = ctx.Err()
			break
		}
		all.Go(func() {
			if errs[i] = n.Start(ctx); errs[i] != nil {
				stop()
			}
		})
	}

	all.Wait()
	return errors.Join(errs...)
}

func awaitConnections(ctx context.Context, n starter, count int) {
	ctx, cancel := context.WithTimeout(ctx, maxConnecting)
	defer cancel()
	for n.connections() < count && pollDelay(ctx) == nil {
	}
}
