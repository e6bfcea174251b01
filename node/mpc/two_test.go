package mpc

import (
	"errors"
	"sync"
	"testing"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model"
	"consilium/node"
	"consilium/protocol/spdz/learning"
)

// TestTwoBeginAnew: two hospitals keep no shares. When one restarts they begin anew, and end with one model. A hospital could
// break off to see what other rows give, so the third break ends the study.
func TestTwoBeginAnew(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	const most = learning.MostBegunBetweenTwo
	for _, breaks := range []int{1, most} {
		plan := sharesPlanOf(t, 2, 2, learning.Settings{})
		p := newParties(t, 2)
		ctx, cancel := await.Context(t)
		defer cancel()
		results := make([]*learning.Result, 3)
		dirs := make([]string, 3)
		learn := func(m *Mesh, party int, crash bool) error {
			h, err := model.GenerateHospital(1, party-1, 2)
			require.NoError(t, err)
			part := learning.Study{Plan: plan, Train: h.Data.Select([]int{0, 1, 2, 3, 4, 5, 6, 7, 8, 9})}
			part.Before = func(at learning.Moment) error {
				if crash && at.Round == 1 {
					return errors.New("it breaks off")
				}
				return nil
			}
			results[party], _, err = m.LearnOnShares(ctx, shared, part)
			return err
		}
		var other sync.WaitGroup
		var ended error
		first := p.begin(1)
		dirs[1] = first.sharesDir()
		other.Go(func() { ended = learn(first, 1, false) })
		for range breaks {
			if learn(p.begin(2), 2, true) == nil {
				t.Error("it did not break off")
			}
			p.kill(2)
		}
		last := p.begin(2)
		dirs[2] = last.sharesDir()
		err := learn(last, 2, false)
		other.Wait()
		if breaks < most {
			require.NoError(t, errors.Join(err, ended))
			checkShared(t, results, dirs)
			continue
		}
		for party, err := range []error{ended, err} {
			if end := (*node.AbortedError)(nil); !errors.As(err, &end) {
				t.Errorf("hospital %d ends with %v", party+1, err)
			}
		}
	}
}
