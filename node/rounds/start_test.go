package rounds

import (
	"context"
	"sync"
	"testing"
	"time"

	"consilium/internal/base/clock"
	"consilium/node/study"
)

// preparing is work whose sums all prepare a private training.
type preparing struct{ StudyWork }

func (w preparing) Next(state []byte) (Step, bool, error) {
	step, more, err := w.StudyWork.Next(state)
	step.terms.Prepares = true
	return step, more, err
}

func TestTheFirstRoundAwaitsAllForAsLongAsItIsTold(t *testing.T) {
	const wait = 2 * time.Minute
	for name, c := range map[string]struct {
		delays []time.Duration // by hospital
		want   int             // hospitals in the first sum
	}{
		"the last comes in time":        {[]time.Duration{0, 0, 0, time.Minute}, 4},
		"the last comes too late":       {[]time.Duration{0, 0, 0, wait + time.Minute}, 3},
		"the third follows the earlier": {[]time.Duration{0, 0, wait - time.Second, wait + time.Minute}, 3},
	} {
		t.Run(name, func(t *testing.T) {
			virtually(t, 4, study.Study{Rounds: 1, Tick: "100ms"}, func(t *testing.T, f *federation) {
				f.wait = 10 * time.Minute
				until := time.Now().Add(wait)
				var once sync.Once
				f.runAll(func(ctx context.Context, i int) ([]byte, error) {
					clock.Sleep(ctx, c.delays[i])
					cfg := f.config(i)
					cfg.StudyWork = preparing{cfg.StudyWork}
					cfg.Gathers = true
					cfg.WaitsUntil = func() time.Time { return until }
					cfg.Linger = 2 * time.Minute
					cfg.Progress = func(p Progress) {
						if i > 0 || p.Finished == nil || p.Finished.Unopened != "" {
							return
						}
						once.Do(func() {
							if got := p.Finished.Included; len(got) != c.want {
								t.Errorf("the first sum covers %v, want %d hospitals", got, c.want)
							}
						})
					}
					return f.run(ctx, cfg, i)
				})
			})
		})
	}
}
