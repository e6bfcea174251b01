package driver

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"consilium/node/health"
	"consilium/protocol"
)

// requiring is a guard that admits only the sets with one hospital.
type requiring protocol.Party

func (requiring) Begin(Attempt, bool) error          { return nil }
func (requiring) Foresee([]byte)                     {}
func (requiring) Pay(Attempt) error                  { return nil }
func (requiring) Record(Attempt, protocol.Set) error { return nil }
func (requiring) Tick(protocol.Phase) (bool, error)  { return false, nil }
func (requiring) Missed(protocol.Status) error       { return nil }

func (r requiring) Restrict(Attempt) (Rule, error) {
	required := protocol.NewSet(protocol.Party(r))
	return Rule{Admits: required.Within, Required: required}, nil
}

// recovering has an outage until a moment. Afterwards each update takes many ticks.
type recovering struct {
	Work
	until   time.Time
	updates *atomic.Int32
}

func (w recovering) Update(a Attempt) (protocol.Vector, error) {
	if time.Now().Before(w.until) {
		return nil, &health.OutageError{Err: errors.New("its disk is away")}
	}
	w.updates.Add(1)
	time.Sleep(3 * time.Second)
	return w.Work.Update(a)
}

// The other three would be enough for a sum, but not for the guard.
func TestAStudyOutlastsTheOutageOfAHospitalThatItsSumsRequire(t *testing.T) {
	deadlines := protocol.Deadlines{Commit: 5, Training: 10, Deal: 5, Attest: 5, View: 5}
	virtually(t, 4, plan{Rounds: 1, Tick: time.Second, Deadlines: deadlines}, func(t *testing.T, f *federation) {
		var updates, abstentions atomic.Int32
		f.wait = time.Hour
		f.runAll(func(ctx context.Context, i int) ([]byte, error) {
			cfg := f.config(i)
			cfg.Guard = requiring(4)
			cfg.Outages = &health.OutageWait{}
			if i == 3 {
				cfg.Progress = func(p Progress) {
					if p.NoUpdate != "" {
						abstentions.Add(1)
					}
				}
				cfg.Work = recovering{cfg.Work, time.Now().Add(5 * time.Minute), &updates}
			}
			return f.run(ctx, cfg, i)
		})

		if got := abstentions.Load(); got != 1 {
			t.Errorf("the hospital has abstained in %d rounds, want only the first", got)
		}
		if got := updates.Load(); got != 2 {
			t.Errorf("the hospital has computed %d updates, want one for each of the two sums", got)
		}
	})
}
