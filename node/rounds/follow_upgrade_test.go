package rounds

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/study"
	"consilium/protocol"
)

// upgraded describes its rounds otherwise than heavy, and sums zeros.
type upgraded struct{ heavy }

func (w upgraded) Next(state []byte) (Step, bool, error) {
	step, more, err := w.heavy.Next(state)
	step.Name = "upgraded"
	return step, more, err
}

func (w upgraded) Update([]byte) (protocol.Vector, error) {
	return make(protocol.Vector, heavySum), nil
}

// All hospitals have sent their openings of round 2 when they are stopped for an upgrade, and the first alone may have logged the sum. It
// comes back with the others, or long after every deadline.
func TestARoundThatOneHospitalHasFinishedIsNotSummedAgain(t *testing.T) {
	long.SkipIfShort(t)

	type upgrade struct {
		logged bool
		delay  time.Duration
	}
	cases := []upgrade{{true, 0}}
	if long.Run() {
		cases = append(cases, upgrade{true, 2 * time.Minute}, upgrade{false, 0})
	}

	for _, c := range cases {
		rememberingSums(t, func(t *testing.T, k *keepers) {
			var err error
			k.study, err = study.New(study.Study{Name: "upgraded", Task: "synthetic", Tick: "100ms"})
			require.NoError(t, err)
			k.wait = time.Hour
			config := func(i int, work Work) setup {
				cfg := k.keeping(i)
				cfg.Work, cfg.Sums.computedAt = work, func(state []byte) string { return fmt.Sprint("step-", state[0]) }
				return cfg
			}

			k.runAll(func(ctx context.Context, i int) ([]byte, error) {
				cfg := config(i, heavy{self: i, steps: 4})
				cfg.Hooks.BeforePhase = func(_ context.Context, round uint64, p protocol.Phase) error {
					if round == 3 || round == 2 && p == protocol.Combine && (i > 0 || !c.logged) {
						time.Sleep(time.Second) // of virtual time, in which the openings arrive
						return errCrash
					}
					return nil
				}
				if _, err := k.federation.run(ctx, cfg, i); !errors.Is(err, errCrash) {
					return nil, fmt.Errorf("it was not stopped: %v", err)
				}
				return nil, nil
			})

			states := k.runAll(func(ctx context.Context, i int) ([]byte, error) {
				if i == 0 {
					time.Sleep(c.delay)
				}
				for { // as a service does
					state, err := k.federation.run(ctx, config(i, upgraded{heavy{steps: 4}}), i)
					if waits := (*SetError)(nil); !errors.As(err, &waits) || !waits.Waits() {
						return state, err
					}
					time.Sleep(30 * time.Second)
				}
			})

			want := []byte{4, 0b1111, 0b1111, 0, 0}
			if c.logged {
				want[3] = 0b1111
			}
			if !bytes.Equal(states[0][:5], want) {
				t.Errorf("%+v: the steps have the sums %v, want %v", c, states[0][1:5], want[1:])
			}
		})
	}
}
