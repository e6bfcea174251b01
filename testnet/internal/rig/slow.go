package rig

import (
	"context"
	"time"
)

// SlowMotion is the name of the study that people watch in a testnet. Its rounds begin on a beat.
const SlowMotion = "slow-motion"

const beat = 750 * time.Millisecond

// inSlowMotion returns a hook that delays each round until the next beat of the machine's clock, which all nodes share. A node that
// has just caught up does not wait, since the others have begun that round; a fixed pause would keep it behind for ever.
func inSlowMotion() func(ctx context.Context, round uint64) error {
	var next uint64
	return func(ctx context.Context, round uint64) error {
		inStep := round == next
		if next = round + 1; !inStep {
			return nil
		}

		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(time.Until(time.Now().Truncate(beat).Add(beat))):
			return nil
		}
	}
}
