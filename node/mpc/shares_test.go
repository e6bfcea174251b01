package mpc

import (
	"os"
	"path/filepath"
	"sync"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"

	"consilium/internal/test/await"
	"consilium/model"
	"consilium/protocol"
	"consilium/protocol/spdz/learning"
)

// shared is the hash of the study in these tests.
var shared = protocol.Hash{1}

// sharesDir returns the folder of its checkpoints.
func (m *Mesh) sharesDir() string { return filepath.Join(m.hospital.StudyDir(shared), "shares") }

// TestSharesSurviveARestart: a hospital's process dies while it trains on shares, and restarts. All resume from a checkpoint, and
// end with one model. No shares of the rows are left on any disk.
func TestSharesSurviveARestart(t *testing.T) {
	plan := sharesPlan(t, 40, learning.Settings{Passive: true})
	p := newParties(t, 3)
	ctx, cancel := await.Context(t)
	defer cancel()
	var mu sync.Mutex
	resumed := map[int]bool{}
	results := make([]*learning.Result, 4)
	dirs := make([]string, 4)
	die := make(chan struct{})
	dead := sync.Once{}
	part := func(m *Mesh, party int, fresh bool) learning.Study {
		h, err := model.GenerateHospital(1, party-1, 3)
		require.NoError(t, err)
		return learning.Study{
			Plan:  plan,
			Train: h.Data.Select([]int{0, 1, 2, 3, 4, 5, 6, 7, 8, 9}),
			Tell: func(at learning.Progress) {
				mu.Lock()
				defer mu.Unlock()
				resumed[party] = resumed[party] || at.Step == "resume"
				if party == 2 && fresh && at.Epoch == 15 {
					dead.Do(func() { close(die) })
					mu.Unlock()
					<-m.ctx.Done()
					mu.Lock()
				}
			},
		}
	}
	learn := func(m *Mesh, party int, fresh bool) error {
		result, _, err := m.LearnOnShares(ctx, shared, part(m, party, fresh))
		if err == nil {
			mu.Lock()
			results[party] = result
			mu.Unlock()
		}
		return err
	}
	var all sync.WaitGroup
	for party := 1; party <= 3; party++ {
		m := p.begin(party)
		dirs[party] = m.sharesDir()
		all.Go(func() {
			if err := learn(m, party, true); err != nil && party != 2 {
				t.Errorf("party %d: %v", party, err)
			}
		})
	}
	<-die
	p.kill(2)
	if err := learn(p.begin(2), 2, false); err != nil {
		t.Error(err)
	}
	all.Wait()
	checkShared(t, results, dirs)
	if len(resumed) != 3 || !resumed[1] || !resumed[2] || !resumed[3] {
		t.Errorf("went on from a checkpoint: %v", resumed)
	}
}

func sharesPlan(t *testing.T, rounds int, settings learning.Settings) *learning.Plan {
	t.Helper()
	return sharesPlanOf(t, 3, rounds, settings)
}

func sharesPlanOf(t *testing.T, hospitals, rounds int, settings learning.Settings) *learning.Plan {
	t.Helper()
	task, _ := model.Embedded("synthetic")
	program, err := model.NewProgram(model.Plan{Task: task, Rounds: rounds, Hospitals: hospitals})
	require.NoError(t, err)
	plan, err := learning.NewPlan(program, hospitals, settings)
	require.NoError(t, err)
	return plan
}

// checkShared checks that all hospitals have one model, and no shares on their disks.
func checkShared(t *testing.T, results []*learning.Result, dirs []string) {
	t.Helper()
	for party := 1; party < len(results); party++ {
		if results[party] == nil || results[1] == nil || results[party].State.Hash() != results[1].State.Hash() {
			t.Errorf("party %d has another model: %v", party, results[party] != nil)
		}
		if _, err := os.Stat(dirs[party]); !os.IsNotExist(err) {
			t.Errorf("party %d keeps its shares: %v", party, err)
		}
	}
}

// TestSharesSurviveARestartInTheEnd: a hospital dies when all have the result, and restarts when the others are gone. It reads
// the result from its own disk. One that dies earlier gets it together with the others.
func TestSharesSurviveARestartInTheEnd(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	plan := sharesPlan(t, 5, learning.Settings{})
	for _, phase := range []string{learning.PhaseOpen, learning.PhaseCombine} {
		t.Run(phase, func(t *testing.T) {
			p := newParties(t, 3)
			ctx, cancel := await.Context(t)
			defer cancel()
			results := make([]*learning.Result, 4)
			dirs := make([]string, 4)
			learn := func(m *Mesh, party int, before func(learning.Moment) error) error {
				h, err := model.GenerateHospital(1, party-1, 3)
				if err != nil {
					return err
				}
				part := learning.Study{Plan: plan, Train: h.Data.Select([]int{0, 1, 2, 3, 4, 5}), Before: before}
				results[party], _, err = m.LearnOnShares(ctx, shared, part)
				return err
			}
			var killed, others sync.WaitGroup
			die := make(chan struct{})
			for party := 1; party <= 3; party++ {
				m := p.begin(party)
				before := func(learning.Moment) error { return nil }
				dirs[party] = m.sharesDir()
				if party == 2 {
					before = func(at learning.Moment) error {
						if at.Round == 6 && at.Phase == phase {
							close(die)
							<-m.ctx.Done()
						}
						return nil
					}
				}
				group := &others
				if party == 2 {
					group = &killed
				}
				group.Go(func() {
					if err := learn(m, party, before); err != nil && party != 2 {
						t.Errorf("party %d: %v", party, err)
					}
				})
			}
			<-die
			if phase == learning.PhaseCombine {
				others.Wait() // the others have the result, and are gone
				p.kill(1)
				p.kill(3)
			}
			p.kill(2)
			killed.Wait()
			require.NoError(t, learn(p.begin(2), 2, nil))
			others.Wait()
			checkShared(t, results, dirs)
		})
	}
}
