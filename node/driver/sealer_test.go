package driver

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/protocol"
)

// boxCount counts the boxes of each round by how they are sealed.
type boxCount struct {
	sync.Mutex
	exchanged, chained [10]int
}

// ratcheting returns the setup of a hospital that ratchets and has its boxes counted.
func (c *boxCount) ratcheting(f *federation, i int) setup {
	const encapsulationSize = 1120 // of the KEM; the rest of a box is shorter

	cfg := f.config(i)
	cfg.ratchets = true
	cfg.Hooks.Published = func(_ string, data []byte) {
		m, err := protocol.DecodeMessage(data)
		if err != nil || m.For() == 0 {
			return
		}

		c.Lock()
		defer c.Unlock()
		if len(m.Payload) > encapsulationSize {
			c.exchanged[m.Round]++
		} else {
			c.chained[m.Round]++
		}
	}
	return cfg
}

// Hospital 2 restarts between its deal and its attestation, and hospital 5 leaves for good.
func TestRatchetSurvivesARestartAndADropout(t *testing.T) {
	long.SkipIfShort(t)

	const last = 9

	for _, scheme := range []string{protocol.SchemeShamir, protocol.SchemeMasked} {
		t.Run(scheme, func(t *testing.T) {
			virtually(t, 5, plan{Rounds: last, Scheme: scheme, Tick: 100 * time.Millisecond}, func(t *testing.T, f *federation) {
				var boxes boxCount
				finished := make(chan []byte, 1)
				f.runAll(func(ctx context.Context, i int) ([]byte, error) {
					if round, crashes := map[int]uint64{1: 3, 4: 7}[i]; crashes {
						cfg := boxes.ratcheting(f, i)
						cfg.Hooks.BeforePhase = crashAt(round, protocol.Attest)
						if _, err := f.run(ctx, cfg, i); !errors.Is(err, errCrash) {
							return nil, fmt.Errorf("got %v, want a crash", err)
						}
					}
					if i == 4 {
						return <-finished, nil
					}

					state, err := f.run(ctx, boxes.ratcheting(f, i), i)
					if i == 0 {
						finished <- state
					}
					return state, err
				})

				if boxes.chained[2] == 0 || boxes.chained[last] == 0 || boxes.exchanged[last] > 0 {
					t.Errorf("by round, %v boxes are chained and %v exchanged; want chains in round 2, and only chains in the last",
						boxes.chained, boxes.exchanged)
				}
				for i := range f.Homes {
					if refused := f.Hospital(i).Refusals(); len(refused) > 0 {
						t.Errorf("hospital %d has refused %v, want nothing", i+1, refused)
					}
				}
			})
		})
	}
}
